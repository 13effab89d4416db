import { S3Client } from '@aws-sdk/client-s3';
import { createS3FileStore } from '../../../adapters/store/s3/file-store.ts';
import { createS3ObjectStore } from '../../../adapters/store/s3/object-store.ts';
import type { ObjectStore, UploadStore } from '../../../core/platform/ports/storage.ts';
import { clientOptions, memoizePort } from './factory.ts';

/** Content-addressed object storage. A separate module, so that only its users load the S3 client. */
export const objects = memoizePort(
  (environment): ObjectStore =>
    createS3ObjectStore({ client: new S3Client(clientOptions), bucket: environment('OBJECTS_BUCKET') }),
);

/** Temporary storage for files that are being ingested. */
export const uploads = memoizePort(
  (environment): UploadStore =>
    createS3FileStore({ client: new S3Client(clientOptions), bucket: environment('UPLOADS_BUCKET') }),
);

/** Probe reports and screenshots. */
export const reportFiles = memoizePort((environment) =>
  createS3FileStore({ client: new S3Client(clientOptions), bucket: environment('REPORTS_BUCKET') }),
);
