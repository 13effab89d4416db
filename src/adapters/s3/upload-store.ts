import { DeleteObjectCommand, GetObjectCommand, PutObjectCommand, type S3Client } from '@aws-sdk/client-s3';
import type { UploadStore } from '../../core/ports.ts';
import { getAwsErrorName, mapAwsError } from '../aws/errors.ts';

/** Creates an upload store in S3. The bucket must be unversioned and expire its objects. */
export function createS3UploadStore({ client, bucket }: { client: S3Client; bucket: string }): UploadStore {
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
