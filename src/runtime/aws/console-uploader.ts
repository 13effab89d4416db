// The entry point of the function that uploads the console during a deployment. Its asset has the console in files/.
import { join } from 'node:path';
import { S3Client } from '@aws-sdk/client-s3';
import { createConsoleUploadHandler } from './handlers/console-upload.ts';
import { clientOptions } from './ports/factory.ts';

/** Handles the CloudFormation events of the console's files. */
export const handler = createConsoleUploadHandler(new S3Client(clientOptions), join(import.meta.dirname, 'files'));
