// Checks that parsers without limits of their own are used only where something else limits them.
import { expect, test } from 'vitest';
import { listFiles, readText } from '../../support/source-files.ts';

const findUsers = (pattern: RegExp) =>
  listFiles('{src,functions}/**/*.ts').filter((path) => pattern.test(readText(path)));

test('only the shared entry point parses YAML, apart from files that the operator names', () => {
  const parsers =
    /import (\* as \w+|\w+|\{[^}]*\b(parse\w*|Parser|Composer|Lexer)\b[^}]*\}) from 'yaml'|import\('yaml'\)/;
  expect(findUsers(parsers)).toEqual([
    'src/adapters/kubernetes/kubeconfig.ts',
    'src/adapters/snapshot/documents.ts',
    'src/cli/commands/proposals.ts',
    'src/cli/server-config.ts',
    'src/core/platform/common/parse-yaml.ts',
    'src/runtime/local/cluster-file.ts',
  ]);
});

test('only the shared entry point compiles the regular expressions of users', () => {
  expect(findUsers(/import \{[^}]*\} from 're2js'/)).toEqual(['src/core/platform/common/patterns.ts']);
});

test('only a parser task reads the formats of documents', () => {
  expect(findUsers(/formats\/parse-file\.ts/)).toEqual(['src/core/knowledge/ingestion/read-documents.ts']);
});
