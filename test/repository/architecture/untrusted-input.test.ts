// Checks that parsers without limits of their own are used only where something else limits them.
import { posix } from 'node:path';
import { expect, test } from 'vitest';
import { isNode, listFiles, type Node, readText, visitNodes } from '../../support/source-files.ts';

const sources = new Map(listFiles('{src,functions}/**/*.ts').map((path) => [path, readText(path)]));
const findUsers = (pattern: RegExp) => [...sources].flatMap(([path, text]) => (pattern.test(text) ? path : []));

const gitops = 'src/core/planning/gitops/';
/** These run only in a parser process, as the test of their entry points below shows. */
const parserTasks = ['src/core/knowledge/formats/', 'src/core/knowledge/ingestion/export-format.ts', `${gitops}proof/`];
/** These read only files that the user of the CLI or the operator names. */
const operatorFiles = ['src/cli/', 'src/adapters/snapshot/', 'src/runtime/local/backup/'];

test.each([
  {
    use: 'parseJson, parseTrustedJson or copyAsJson',
    raw: /\bJSON(\.parse\b|\[['"]parse)/,
    boundary: ['src/contracts/common/json.ts', 'src/core/platform/common/parse-json.ts', 'src/asl/json.ts'],
  },
  {
    use: 'parseYamlDocuments',
    raw: /import (\* as \w+|\w+|\{[^}]*\b(parse\w*|Parser|Composer|Lexer)\b[^}]*\}) from 'yaml'|import\('yaml'\)/,
    boundary: ['src/shared/common/parse-yaml.ts'],
  },
  {
    use: 'a parser task to inflate or unpack',
    raw: /\b(createGunzip|createUnzip|createInflate\w*|create\w+Decompress|DecompressionStream|(gunzip|unzip|inflate(Raw)?|\w+Decompress)(Sync)?(?=[^;]*'node:zlib'))\b|'(tar-stream|@zip\.js\/[^']*|fflate)'/,
    // Each counts the bytes while it inflates them.
    boundary: [
      'src/adapters/kubernetes/request.ts',
      'src/adapters/probes/network.ts',
      'src/adapters/renderer/remote.ts',
      'src/adapters/shared/outbound-fetch.ts',
      'src/core/alerts/decompress.ts',
    ],
  },
  {
    use: 'a parser task to read HTML, XML, Markdown or CSV',
    raw: /'(htmlparser2|marked|mammoth|postal-mime|postcss|unpdf[^']*|csv-parse[^']*|[^']*xml[^'/ ]*)'(?<=(from |import\()'[^']*')/,
    // The first reads one page that was already indexed. The second applies two rules without recursion to a short text.
    boundary: ['src/core/drafting/blocks.ts', 'src/core/llm/markdown-code.ts'],
  },
  {
    use: 'a parser task to compile a schema',
    raw: /(from |import\()'ajv|\bfromJSONSchema\(|\bclient\.(listTools|callTool)\((?<=modelcontextprotocol[\s\S]*)/,
    boundary: [],
  },
  {
    use: 'the outbound path to read a body',
    raw: /(?<!\b(z|entry))\.(json|text|arrayBuffer|bytes|blob|formData)\(\)|\.transformTo(String|ByteArray)\(|'(node:stream\/consumers|raw-body)'/,
    boundary: [
      // Their responses have already passed a limit.
      'src/adapters/connectors/aws.ts',
      'src/adapters/evidence/',
      'src/adapters/git/gitlab.ts',
      // They read what Mendgate wrote, or what AWS limits.
      'src/adapters/embeddings/bedrock.ts',
      'src/adapters/shared/outbound-fetch.ts',
      'src/adapters/store/s3/',
      'src/core/incidents/evidence-viewer/snapshot.ts',
      'src/core/routes/in-process.ts',
      'src/runtime/aws/ports/invoke.ts',
      'src/runtime/local/webhook-client.ts',
    ],
  },
  {
    use: 'compilePattern for the regular expression of a user',
    raw: /import \{[^}]*\} from 're2js'/,
    boundary: ['src/core/platform/common/patterns.ts'],
  },
])('code outside the boundary uses $use', ({ raw, boundary }) => {
  const allowed = [...boundary, ...parserTasks, ...operatorFiles];
  const users = findUsers(raw);
  expect(users.filter((path) => !allowed.some((prefix) => path.startsWith(prefix)))).toEqual([]);
  expect(boundary.filter((prefix) => !users.some((path) => path.startsWith(prefix)))).toEqual([]);
});

test('no code that reads from a peer or a repository takes JSON as trusted', () => {
  const readers =
    /^src\/(adapters\/(channels|docker|evidence|git|kubernetes|llm|probes)|core\/(llm|planning\/gitops))\//;
  expect(findUsers(/\bparseTrustedJson\b/).filter((path) => readers.test(path))).toEqual([]);
});

/** Lists what a file imports, other than types, as `path#name`. */
const listImportedNames = (path: string, text: string): string[] =>
  [...text.matchAll(/(?:import|export) (?:\{([^}]*)\}|\* as \w+) from '(\.[^']*)'|import\('(\.[^']*)'\)/g)].flatMap(
    ([, names = '*', from, dynamic]) =>
      names
        .split(',')
        .map((name) => name.trim())
        .filter((name) => name !== '' && !name.startsWith('type '))
        .map((name) => `${posix.join(posix.dirname(path), from ?? dynamic ?? '')}#${name}`),
  );

test('the code that reads a repository is entered only through its parser tasks', () => {
  const isInside = (path: string) =>
    /^(proof\/|sources\/|(code\/mask-file|find-edit|repeat-edit|suggestions)\.ts)/.test(path.replace(gitops, ''));
  const entries = [...sources]
    .flatMap(([path, text]) => (isInside(path) ? [] : listImportedNames(path, text)))
    .filter(isInside)
    .map((name) => name.replace(/.*#/, ''));
  const tasks = ['findEditTask', 'repeatEditTask', 'findUpgradeTask', 'maskFileTask'];
  // These are never given the content of a repository.
  const helpers = ['EditReply', 'cannotEdit', 'isPermitted', 'memoize', 'resolvePath', 'toLine'];
  const forLiveObjects = ['addNames', 'describeRelease', 'isImage', 'mergeValues', 'parseInlineValues', 'traceValues'];
  expect(new Set(entries)).toEqual(new Set([...tasks, ...helpers, ...forLiveObjects]));
  expect(findUsers(/\w+Task\.run\(/)).toEqual([]);
  const callers = findUsers(/\b(readArchive|readFile)\((?<=\b(git|host)\.\w+\()/);
  expect(callers.filter((path) => !isInside(path)).sort()).toEqual([
    `${gitops}code/reader.ts`,
    `${gitops}plan-pull-requests.ts`,
  ]);
});

test('only a parser task reads the formats of documents', () => {
  expect(findUsers(/formats\/parse-file\.ts/)).toEqual(['src/core/knowledge/ingestion/read-documents.ts']);
});

/** Lists the variables that a file puts into a regular expression without escaping them. Constants of a module are fine. */
function listUnescaped(path: string, text: string): string[] {
  const constants = new Set(['String']);
  const parents = new Map<Node, Node | undefined>();
  const variables: Node[] = [];
  visitNodes(path, text, (node, parent, field) => {
    parents.set(node, parent);
    if (node.type !== 'Identifier' || field === 'property') return;
    const isDeclared =
      field === 'id' &&
      /^(const|export const) $/.test(
        text.slice(text.lastIndexOf('\n', node.start as number) + 1, node.start as number),
      );
    if (isDeclared || parent?.type === 'ImportSpecifier') constants.add(node.name as string);
    else variables.push(node);
  });
  const isInPattern = (node: Node) => {
    let isInCall = false;
    for (let outer = parents.get(node); outer; outer = parents.get(outer)) {
      const callee = isNode(outer.callee) ? outer.callee : undefined;
      if (callee === node || (callee && text.slice(callee.start as number, callee.end as number) === 'RegExp.escape'))
        return false;
      isInCall ||= callee?.name === 'RegExp';
      // Outside a function, there is no input.
      if (isInCall && /Function/.test(outer.type)) return true;
    }
    return false;
  };
  return variables
    .filter((node) => !constants.has(node.name as string) && isInPattern(node))
    .map(({ name }) => `${path}: ${name}`);
}

test('a value enters a regular expression only through RegExp.escape, or compileTrustedPattern if it is not input', () => {
  const unescaped = findUsers(/\bRegExp\(/).flatMap((path) => listUnescaped(path, sources.get(path) ?? ''));
  expect(unescaped).toEqual(['src/text/text.ts: source', 'src/text/text.ts: flags']);
});
