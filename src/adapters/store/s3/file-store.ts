import { DeleteObjectCommand, GetObjectCommand, PutObjectCommand, type S3Client } from '@aws-sdk/client-s3';
import type { FileStore } from '../../../core/platform/ports/storage.ts';
import { getAwsErrorName, mapAwsError } from '../../aws/errors.ts';

/** Creates a file store in S3. The bucket must be unversioned, so that deletion is permanent. */
export function createS3FileStore({ client, bucket }: { client: S3Client; bucket: string }): FileStore {
  const rethrow = (error: unknown): never => {
    throw mapAwsError(error, `bucket ${bucket}`);
  };
  return {
    async put(key, bytes) {
      await client.send(new PutObjectCommand({ Bucket: bucket, Key: key, Body: bytes })).catch(rethrow);
    },
    async get(key) {
      try {
        const response = await client.send(new GetObjectCommand({ Bucket: bucket, Key: key }));
        return await response.Body?.transformToByteArray();
      } catch (error) {
        return getAwsErrorName(error) === 'NoSuchKey' ? undefined : rethrow(error);
      }
    },
    async remove(key) {
      await client.send(new DeleteObjectCommand({ Bucket: bucket, Key: key })).catch(rethrow);
    },
  };
}
