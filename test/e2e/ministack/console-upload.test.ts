import { randomUUID } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CreateBucketCommand, GetObjectCommand, ListObjectsV2Command, S3Client } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { createConsoleUploadHandler } from '../../../src/runtime/aws/handlers/console-upload.ts';
import { region, type Stack, startMiniStack } from '../../../tools/stack/up.ts';

let stack: Stack;
let server: Server;
let folder: string;
let client: S3Client;
let bucket: string;
/** Responses sent to CloudFormation. */
let responses: { Status: string; Reason?: string; PhysicalResourceId: string; RequestId: string }[] = [];

beforeAll(async () => {
  stack = await startMiniStack();
  const credentials = { accessKeyId: 'test', secretAccessKey: 'test' };
  client = new S3Client({ endpoint: stack.endpoint, region, credentials, forcePathStyle: true });
  folder = mkdtempSync(join(tmpdir(), 'mendgate-site-'));
  server = createServer((request, response) => {
    let text = '';
    request.on('data', (chunk) => (text += String(chunk)));
    request.on('end', () => {
      responses.push(JSON.parse(text));
      response.end();
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', () => resolve()));
});
afterAll(async () => {
  server.close();
  rmSync(folder, { recursive: true, force: true });
  await stack.close();
});
beforeEach(async () => {
  responses = [];
  bucket = `site-${randomUUID()}`;
  await client.send(new CreateBucketCommand({ Bucket: bucket }));
});

function build(files: Record<string, string>): void {
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(join(folder, 'assets'), { recursive: true });
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
}
const event = (RequestType: string, overrides: object = {}) => ({
  RequestType,
  ResponseURL: `http://127.0.0.1:${(server.address() as AddressInfo).port}/answer`,
  StackId: 'arn:aws:cloudformation:us-east-1:000000000000:stack/mendgate/1',
  RequestId: 'r-1',
  LogicalResourceId: 'ConsoleSiteFiles',
  ResourceProperties: { Bucket: bucket, Hash: 'abc' },
  ...overrides,
});
const listKeys = async (): Promise<string[]> =>
  ((await client.send(new ListObjectsV2Command({ Bucket: bucket }))).Contents ?? []).map(({ Key }) => Key ?? '');
const clockAfterDays = (count: number) => () => Date.now() + count * 24 * 3600_000;

describe('console uploader', () => {
  test('uploads files with content types and skips build metadata', async () => {
    build({ 'index.html': '<page>', 'assets/a-1.js': 'a()', '.built-from': 'x', 'LICENSES.txt': 'y' });
    await createConsoleUploadHandler(client, folder)(event('Create'));
    expect(responses).toEqual([
      expect.objectContaining({ Status: 'SUCCESS', PhysicalResourceId: `console-of-${bucket}`, RequestId: 'r-1' }),
    ]);
    expect(await listKeys()).toEqual(['assets/a-1.js', 'index.html']);
    const script = await client.send(new GetObjectCommand({ Bucket: bucket, Key: 'assets/a-1.js' }));
    expect(script).toMatchObject({ ContentType: 'text/javascript; charset=utf-8' });
    expect(await script.Body?.transformToString()).toBe('a()');
  });

  test('keeps old assets for seven days', async () => {
    build({ 'index.html': 'one', 'assets/a-1.js': 'a()' });
    await createConsoleUploadHandler(client, folder)(event('Create'));
    build({ 'index.html': 'two', 'assets/b-2.js': 'b()' });
    await createConsoleUploadHandler(client, folder, clockAfterDays(1))(event('Update'));
    expect(await listKeys()).toEqual(['assets/a-1.js', 'assets/b-2.js', 'index.html']);
    await createConsoleUploadHandler(client, folder, clockAfterDays(8))(event('Update'));
    expect(await listKeys()).toEqual(['assets/b-2.js', 'index.html']);
    expect(new Set(responses.map(({ PhysicalResourceId }) => PhysicalResourceId)).size).toBe(1);
  });

  test('empties the bucket on Delete', async () => {
    build({ 'index.html': 'one', 'assets/a-1.js': 'a()' });
    await createConsoleUploadHandler(client, folder)(event('Create'));
    await createConsoleUploadHandler(client, folder)(event('Delete'));
    expect(await listKeys()).toEqual([]);
    expect(responses.at(-1)?.Status).toBe('SUCCESS');
  });

  test('reports FAILED when the files or the bucket are missing', async () => {
    build({ 'assets/a-1.js': 'a()' });
    await createConsoleUploadHandler(client, folder)(event('Create'));
    build({ 'index.html': 'one' });
    await createConsoleUploadHandler(
      client,
      folder,
    )(event('Create', { ResourceProperties: { Bucket: `none-${randomUUID()}` } }));
    expect(responses.map(({ Status }) => Status)).toEqual(['FAILED', 'FAILED']);
    expect(responses[0]?.Reason).toBe('The uploader bundle has no index.html. Rebuild the console.');
    expect(await listKeys()).toEqual([]);
  });

  test('rejects events that are not from CloudFormation', async () => {
    await expect(createConsoleUploadHandler(client, folder)({ RequestType: 'Create' })).rejects.toThrow();
    expect(responses).toEqual([]);
  });
});
