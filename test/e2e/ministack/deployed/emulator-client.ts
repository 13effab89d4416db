import { crc32 } from 'node:zlib';
import { region } from '../../../../tools/stack/up.ts';

// biome-ignore lint/suspicious/noExplicitAny: tests inspect responses from many services
type ServiceResponse = Record<string, any> & { status: number };

/** Creates a raw JSON client for services without an installed SDK client. Error responses do not throw. */
export function createEmulatorClient(endpoint: string) {
  async function send(
    name: string,
    headers: Record<string, string>,
    path: string,
    input: object,
  ): Promise<ServiceResponse> {
    const body = JSON.stringify(input);
    const authorization = buildAuthorization(name);
    const response = await fetch(endpoint + path, { method: 'POST', headers: { ...headers, authorization }, body });
    const text = await response.text();
    return { ...(text === '' ? {} : (JSON.parse(text) as object)), status: response.status };
  }
  const post = (name: string, path: string, input: object) =>
    send(name, { 'content-type': 'application/json' }, path, input);
  return {
    /** Calls an AWS JSON protocol operation by its X-Amz-Target. */
    call: (name: string, target: string, input: object) =>
      send(name, { 'x-amz-target': target, 'content-type': 'application/x-amz-json-1.1' }, '/', input),
    /** Calls a REST JSON operation by path. */
    post,
    /** Creates a Lambda function from CommonJS source. */
    createFunction: (name: string, code: string, overrides: object = {}) =>
      post('lambda', '/2015-03-31/functions', {
        FunctionName: name,
        Runtime: 'nodejs24.x',
        Role: 'arn:aws:iam::000000000000:role/probe',
        Handler: 'index.handler',
        Code: { ZipFile: createZip('index.js', Buffer.from(code)).toString('base64') },
        ...overrides,
      }),
    /** Invokes a function by name, like `aws lambda invoke`. */
    async invoke(name: string, payload: object): Promise<{ failed: boolean; payload: unknown }> {
      const response = await fetch(`${endpoint}/2015-03-31/functions/${name}/invocations`, {
        method: 'POST',
        headers: { 'content-type': 'application/json', authorization: buildAuthorization('lambda') },
        body: JSON.stringify(payload),
      });
      const failed = !response.ok || response.headers.has('x-amz-function-error');
      return { failed, payload: (await response.json()) as unknown };
    },
  };
}

/** The emulator routes by credential scope and does not verify the signature. */
const buildAuthorization = (name: string): string =>
  `AWS4-HMAC-SHA256 Credential=test/20260101/${region}/${name}/aws4_request, SignedHeaders=host, Signature=${'0'.repeat(64)}`;

/** Creates an uncompressed ZIP archive with one file (APPNOTE.TXT 4.3). */
export function createZip(name: string, bytes: Buffer): Buffer {
  const shared = Buffer.alloc(26);
  shared.writeUInt16LE(20, 0);
  shared.writeUInt32LE(crc32(bytes), 10);
  shared.writeUInt32LE(bytes.length, 14);
  shared.writeUInt32LE(bytes.length, 18);
  shared.writeUInt16LE(name.length, 22);
  const local = Buffer.concat([Buffer.from('PK\x03\x04'), shared, Buffer.from(name), bytes]);
  const versionMadeBy = Buffer.from([20, 0]);
  // Comment length, disk number and offset are zero. The file mode is 0644.
  const rest = Buffer.alloc(14);
  rest.writeUInt32LE(0o100644 * 2 ** 16, 6);
  const central = Buffer.concat([Buffer.from('PK\x01\x02'), versionMadeBy, shared, rest, Buffer.from(name)]);
  const end = Buffer.alloc(22);
  end.write('PK\x05\x06', 'latin1');
  end.writeUInt16LE(1, 8);
  end.writeUInt16LE(1, 10);
  end.writeUInt32LE(central.length, 12);
  end.writeUInt32LE(local.length, 16);
  return Buffer.concat([local, central, end]);
}
