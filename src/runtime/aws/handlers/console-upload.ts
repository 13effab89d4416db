import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DeleteObjectsCommand, ListObjectsV2Command, PutObjectCommand, type S3Client } from '@aws-sdk/client-s3';
import * as z from 'zod';
import { getAwsErrorName } from '../../../adapters/aws/errors.ts';
import { getConsoleCacheControl, getConsoleContentType } from '../../../shared/deployment/console.ts';
import { CustomResourceEvent, sendResponse } from './custom-resource.ts';

const UploadEvent = CustomResourceEvent.extend({ ResourceProperties: z.object({ Bucket: z.string().min(1) }) });

/** A browser tab opened before an update can still request the previous assets. */
const staleFileRetentionMs = 7 * 24 * 3600_000;

/**
 * Creates the custom resource handler that uploads the console and deletes stale files. On `Delete`, it empties the
 * bucket. Failures are reported to CloudFormation so that the stack does not wait for a timeout.
 */
export const createConsoleUploadHandler =
  (client: S3Client, folder: string, now: () => number = Date.now) =>
  async (rawEvent: unknown): Promise<void> => {
    const event = UploadEvent.parse(rawEvent);
    const { RequestType, ResourceProperties } = event;
    const id = `console-of-${ResourceProperties.Bucket}`;
    try {
      if (RequestType === 'Delete') await deleteObjects(client, ResourceProperties.Bucket, () => true);
      else await uploadFiles(client, ResourceProperties.Bucket, folder, now());
      await sendResponse(event, id);
    } catch (error) {
      // A bucket that is already gone must not block the deletion of the stack.
      if (RequestType === 'Delete' && getAwsErrorName(error) === 'NoSuchBucket') return sendResponse(event, id);
      await sendResponse(event, id, { failure: error instanceof Error ? error.message : String(error) });
    }
  };

async function uploadFiles(client: S3Client, bucket: string, folder: string, now: number): Promise<void> {
  const names = ['', 'assets/'].flatMap((prefix) =>
    readdirSync(join(folder, prefix), { withFileTypes: true })
      .filter((entry) => entry.isFile() && !entry.name.startsWith('.'))
      .map((entry) => `${prefix}${entry.name}`),
  );
  const files = names.flatMap((name) => {
    const type = getConsoleContentType(name);
    return type === undefined ? [] : [{ name, type }];
  });
  if (!files.some(({ name }) => name === 'index.html'))
    throw new Error('The uploader bundle has no index.html. Rebuild the console.');
  // Upload HTML last, so that the assets it references already exist.
  for (const { name, type } of files.toSorted(
    (a, b) => Number(a.name.endsWith('.html')) - Number(b.name.endsWith('.html')),
  ))
    await client.send(
      new PutObjectCommand({
        Bucket: bucket,
        Key: name,
        Body: readFileSync(join(folder, name)),
        ContentType: type,
        CacheControl: getConsoleCacheControl(name),
      }),
    );
  const current = new Set(files.map(({ name }) => name));
  await deleteObjects(
    client,
    bucket,
    (name, modifiedAt) => !current.has(name) && now - modifiedAt > staleFileRetentionMs,
  );
}

async function deleteObjects(
  client: S3Client,
  bucket: string,
  shouldDelete: (name: string, modifiedAt: number) => boolean,
): Promise<void> {
  let continuationToken: string | undefined;
  do {
    const page = await client.send(
      new ListObjectsV2Command({
        Bucket: bucket,
        ...(continuationToken !== undefined && { ContinuationToken: continuationToken }),
      }),
    );
    const matching = (page.Contents ?? []).filter(({ Key, LastModified }) =>
      shouldDelete(Key ?? '', LastModified?.getTime() ?? 0),
    );
    if (matching.length > 0)
      await client.send(
        new DeleteObjectsCommand({
          Bucket: bucket,
          Delete: { Quiet: true, Objects: matching.map(({ Key }) => ({ Key: Key ?? '' })) },
        }),
      );
    continuationToken = page.NextContinuationToken;
  } while (continuationToken !== undefined);
}
