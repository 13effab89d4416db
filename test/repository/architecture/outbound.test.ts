import { expect, test } from 'vitest';
import { listFiles, readText } from '../../support/source-files.ts';

/** The code that opens connections without the address check, and who chooses its addresses. */
const exempt = {
  'src/adapters/secrets/external/external-secrets.ts': 'the operator',
  'src/adapters/evidence/': 'an owner, so the next test applies',
  'src/adapters/kubernetes/': 'the operator',
  'src/adapters/llm/': 'the operator',
  'src/adapters/embeddings/onnx/': 'the operator',
  'src/adapters/shared/http.ts': 'its callers, which are listed here',
  'src/adapters/queue/sns/': 'AWS: the host is derived from the Region',
  'src/runtime/aws/handlers/custom-resource.ts': 'CloudFormation',
  'src/runtime/local/webhook-client.ts': 'the user of the CLI',
};
const opensConnection =
  /\bfetch(Text)?\([^)]|globalThis\.fetch|import \{[^}]*\b(connect|createConnection|request|get)\b[^}]*\} from 'node:(net|tls|https?2?)'|'node:dgram'|'undici'/;

test('a connection to an address from an API user passes the address check', () => {
  const files = listFiles('src/adapters/**/*.ts', 'src/runtime/**/*.ts', 'functions/**/*.ts').filter((path) =>
    opensConnection.test(readText(path)),
  );
  const isExempt = (path: string) => Object.keys(exempt).some((prefix) => path.startsWith(prefix));
  expect(files).toContain('src/adapters/connectors/ssh.ts');
  expect(files.filter((path) => !isExempt(path) && !readText(path).includes('buildSocketOptions('))).toEqual([]);
});

test('an evidence source sends requests only with the fetch of its context', () => {
  const bypasses = /(?<!typeof )globalThis\.fetch|from '(node:(net|tls|https?2?|dgram)|undici)'/;
  expect(listFiles('src/adapters/evidence/**/*.ts').filter((path) => bypasses.test(readText(path)))).toEqual([]);
});
