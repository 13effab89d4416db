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
  Lexer,
  LineCounter,
  type Node,
  Parser,
  type Scalar,
  YAMLParseError,
} from 'yaml';

/** Options of the `yaml` package that do not affect the limits. */
export interface YamlOptions {
  merge?: boolean;
  schema?: 'failsafe';
  version?: '1.1';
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
export function parseYamlDocuments(source: string, options: YamlOptions = {}): ParsedYaml {
  const lineCounter = new LineCounter();
  // The library creates an `Error` for each problem, and their stack traces would cost more than the parsing.
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  try {
    // The library compares each key with all earlier ones, so `measure` checks for duplicates instead.
    const composer = new Composer({ ...options, uniqueKeys: false, logLevel: 'error' });
    const documents = [...composer.compose(readTokens(source, lineCounter))];
    const budget = { ...maxExpanded };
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

/** Like `parseYamlDocuments`, for a source that must have at most one document. */
export function parseYamlDocument(
  source: string,
  options?: YamlOptions,
): { document: Document; lineCounter: LineCounter } {
  const { documents, lineCounter } = parseYamlDocuments(source, options);
  const [document = new Document(), second] = documents;
  const offset = second?.range?.[0] ?? 0;
  if (second)
    document.errors.push(new YAMLParseError([offset, offset], 'MULTIPLE_DOCS', 'only one document is allowed'));
  return { document, lineCounter };
}

function* readTokens(source: string, lineCounter: LineCounter): Generator<CST.Token> {
  lineCounter.addNewLine(0);
  if (source.length > maxLength) throw new LimitError(0, 'the file is larger than 1 MiB');
  const parser = new Parser(lineCounter.addNewLine);
  let tokens = 0;
  for (const token of new Lexer().lex(source)) {
    const type = CST.tokenType(token);
    // A scalar is two tokens: a marker and its text. Comments and white space cost far less than values.
    tokens += type === 'scalar' || type === 'space' || type === 'newline' || type === 'comment' ? 0.1 : 1;
    if (tokens > maxTokens) throw new LimitError(parser.offset, 'the file has too many values');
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
  const sizes = new Map<Node, Size>();
  const report = (node: Node, code: YAMLParseError['code'], message: string) =>
    document.errors.push(new YAMLParseError([getOffset(node), getOffset(node)], code, message));
  const charge = (node: Node, { nodes, characters }: Size) => {
    budget.nodes -= nodes;
    budget.characters -= characters;
    if (budget.nodes < 0 || budget.characters < 0)
      throw new LimitError(getOffset(node), 'the file is too large when its aliases are expanded');
  };
  const measure = (node: unknown): void => {
    if (isPair(node)) {
      // A collection that is used as a key is also printed, once for each key that contains it.
      if (isCollection(node.key)) measure(node.key);
      measure(node.key);
      measure(node.value);
    } else if (isAlias(node)) {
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
    } else if (isNode(node)) {
      const before = { ...budget };
      if (node.anchor) anchors.set(node.anchor, node);
      charge(node, { nodes: 1, characters: isScalar(node) ? (node.source?.length ?? 0) : 0 });
      const keys = new Set<unknown>();
      for (const { key } of isMap(node) ? node.items : []) {
        if (!isScalar(key)) continue;
        if (keys.has(key.value)) report(key, 'DUPLICATE_KEY', 'Map keys must be unique');
        keys.add(key.value);
      }
      if (isCollection(node)) node.items.forEach(measure);
      if (node.anchor)
        sizes.set(node, { nodes: before.nodes - budget.nodes, characters: before.characters - budget.characters });
    }
  };
  measure(document.contents);
}

const getOffset = (node: Node): number => node.range?.[0] ?? 0;
