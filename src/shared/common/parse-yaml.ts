import {
  type Alias,
  Composer,
  CST,
  Document,
  isAlias,
  isCollection,
  isMap,
  isNode,
  isPair,
  isScalar,
  isSeq,
  Lexer,
  LineCounter,
  type Node,
  Parser,
  type Scalar,
  YAMLParseError,
} from 'yaml';

/** Options of the `yaml` package, and a factor for the limits. */
export interface YamlOptions {
  merge?: boolean;
  schema?: 'failsafe';
  customTags?: 'null'[];
  version?: '1.1';
  /** Multiplies the limits on size, for a file that the operator has chosen. */
  scale?: number;
}

/** Parsed YAML. A syntax error or an exceeded limit is in the `errors` of a document. */
export interface ParsedYaml {
  documents: Document[];
  lineCounter: LineCounter;
}

const maxLength = 1024 * 1024;
/** Values and punctuation, of which a mapping entry has three. It is about 13,000 lines of a Kubernetes manifest. */
const maxTokens = 40_000;
const maxDepth = 200;
/** The limits of all documents together, with each alias replaced by its value. */
const maxExpanded = { nodes: 50_000, characters: 2 * maxLength };

class LimitError extends YAMLParseError {
  constructor(offset: number, message: string) {
    super([offset, offset], 'RESOURCE_EXHAUSTION', message);
  }
}

/**
 * Parses untrusted YAML in time that is linear in its length, and bounds what it expands to. It never throws. Call
 * `toJS` only on documents without errors.
 */
export function parseYamlDocuments(source: string, { scale = 1, ...options }: YamlOptions = {}): ParsedYaml {
  const lineCounter = new LineCounter();
  // The library creates an `Error` for each problem, and their stack traces would cost more than the parsing.
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  try {
    // The library compares each key with all earlier ones, so `measure` checks for duplicates instead.
    const composer = new Composer({ ...options, uniqueKeys: false, logLevel: 'error' });
    // The library reads a file whose lines all end in a carriage return as one line.
    const text = source.includes('\n') ? source : source.replaceAll('\r', '\n');
    const documents = [...composer.compose(readTokens(text, lineCounter, scale))];
    const budget = { nodes: maxExpanded.nodes * scale, characters: maxExpanded.characters * scale };
    for (const document of documents) if (document.errors.length === 0) checkDocument(document, budget);
    return { documents, lineCounter };
  } catch (error) {
    const document = new Document();
    document.errors.push(error instanceof LimitError ? error : new LimitError(0, (error as Error).message));
    return { documents: [document], lineCounter };
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}

/** Like `parseYamlDocuments`, for a source that must have at most one document. It applies merge keys. */
export function parseYamlDocument(
  source: string,
  options?: YamlOptions,
): { document: Document; lineCounter: LineCounter } {
  const { documents, lineCounter } = parseYamlDocuments(source, { merge: true, ...options });
  // A separator at the end of a file starts an empty document.
  const [document = new Document(), ...others] = documents;
  const second = others.find(
    ({ contents, errors }) => errors.length > 0 || !isScalar(contents) || contents.source !== '',
  );
  const offset = second?.range?.[0] ?? 0;
  if (second)
    document.errors.push(new YAMLParseError([offset, offset], 'MULTIPLE_DOCS', 'only one document is allowed'));
  return { document, lineCounter };
}

/**
 * Returns the value of a source with one document.
 *
 * @throws Error with the line and column of the first problem.
 */
export function parseYaml(source: string, options?: YamlOptions): unknown {
  const { document, lineCounter } = parseYamlDocument(source, options);
  const [error] = document.errors;
  if (error === undefined) return document.toJS();
  const { line, col } = lineCounter.linePos(error.pos[0]);
  throw new Error(`${error.message} at line ${line}, column ${col}`);
}

/** Returns the position of a field's key or, if it is missing, of its closest parent. */
export function findKeyOffset(document: Document, path: readonly PropertyKey[]): number {
  if (path.length === 0) return 0;
  const parent = document.getIn(path.slice(0, -1), true);
  const node = isMap(parent)
    ? parent.items.find(({ key }) => isScalar(key) && String(key.value) === String(path.at(-1)))?.key
    : document.getIn(path, true);
  return (isNode(node) ? node.range?.[0] : undefined) ?? findKeyOffset(document, path.slice(0, -1));
}

/** Whether a field is text after `|`, which has its own lines in the file. */
export function isLiteralBlock(document: Document, path: readonly PropertyKey[]): boolean {
  const node = document.getIn(path, true);
  return isScalar(node) && node.type === 'BLOCK_LITERAL';
}

function* readTokens(source: string, lineCounter: LineCounter, scale: number): Generator<CST.Token> {
  lineCounter.addNewLine(0);
  if (source.length > maxLength * scale) throw new LimitError(0, `the file is larger than ${scale} MiB`);
  const parser = new Parser(lineCounter.addNewLine);
  let tokens = 0;
  for (const token of new Lexer().lex(source)) {
    const type = CST.tokenType(token);
    // A scalar is two tokens: a marker and its text. Comments and white space cost far less than values.
    tokens += type === 'scalar' || type === 'space' || type === 'newline' || type === 'comment' ? 0.1 : 1;
    if (tokens > maxTokens * scale) throw new LimitError(parser.offset, 'the file has too many values');
    if (parser.stack.length > maxDepth) throw new LimitError(parser.offset, 'nested too deeply');
    yield* parser.next(token);
  }
  yield* parser.end();
}

type Size = typeof maxExpanded;

/** Charges a document's expanded size to `budget`, and reports duplicate keys and unknown anchors. */
function checkDocument(document: Document, budget: Size): void {
  const anchors = new Map<string, Node>();
  /** An anchored node has no size while it is being measured. */
  const sizes = new Map<Node, Size & { height: number }>();
  const report = (node: Node, code: YAMLParseError['code'], message: string) =>
    document.errors.push(new YAMLParseError([getOffset(node), getOffset(node)], code, message));
  const charge = (node: Node, { nodes, characters }: Size) => {
    budget.nodes -= nodes;
    budget.characters -= characters;
    if (budget.nodes < 0 || budget.characters < 0)
      throw new LimitError(getOffset(node), 'the file is too large when its aliases are expanded');
  };
  /** Returns how many levels the node has. */
  const measure = (node: unknown): number => {
    if (isPair(node)) {
      // A collection that is used as a key is also printed, once for each key that contains it.
      if (isCollection(node.key)) measure(node.key);
      const height = Math.max(measure(node.key), measure(node.value));
      if (document.errors.length === 0 && isMergeKey(node.key) && !isMergeSource(node.value, document))
        report(node.key, 'BAD_ALIAS', 'the value of << must be a mapping, or a list of mappings');
      return height;
    }
    if (isAlias(node)) {
      const target = anchors.get(node.source);
      const size = target && sizes.get(target);
      if (target === undefined) report(node, 'BAD_ALIAS', 'aliases must follow their anchor');
      else if (size === undefined) report(node, 'BAD_ALIAS', 'nested too deeply: the alias is inside its own anchor');
      else {
        charge(node, size);
        // The library would search the document for each alias, and limit their number instead of their size.
        node.resolve = () => target as ReturnType<Alias['resolve']>;
        node.toJSON = (key, context) => (target as Scalar).toJSON(key, context);
      }
      return size?.height ?? 0;
    }
    if (isNode(node)) {
      const before = { ...budget };
      if (node.anchor) anchors.set(node.anchor, node);
      charge(node, { nodes: 1, characters: isScalar(node) ? (node.source?.length ?? 0) : 0 });
      const keys = new Set<unknown>();
      for (const { key } of isMap(node) ? node.items : []) {
        if (!isScalar(key)) continue;
        if (keys.has(key.value)) report(key, 'DUPLICATE_KEY', 'Map keys must be unique');
        keys.add(key.value);
      }
      const items: unknown[] = isCollection(node) ? node.items : [];
      const height = 1 + items.map(measure).reduce((a, b) => Math.max(a, b), 0);
      if (height > maxDepth) throw new LimitError(getOffset(node), 'nested too deeply');
      if (node.anchor)
        sizes.set(node, {
          nodes: before.nodes - budget.nodes,
          characters: before.characters - budget.characters,
          height,
        });
      return height;
    }
    return 0;
  };
  measure(document.contents);
}

/** The library reads `<<` as a symbol where merge keys apply. */
const isMergeKey = (key: unknown): key is Scalar => isScalar(key) && typeof key.value === 'symbol';

function isMergeSource(value: unknown, document: Document): boolean {
  const resolve = (node: unknown) => (isAlias(node) ? node.resolve(document) : node);
  const source = resolve(value);
  return (isSeq(source) ? source.items : [source]).every((item) => isMap(resolve(item)));
}

const getOffset = (node: Node): number => node.range?.[0] ?? 0;
