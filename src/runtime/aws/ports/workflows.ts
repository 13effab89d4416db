import { KMSClient } from '@aws-sdk/client-kms';
import { SFNClient } from '@aws-sdk/client-sfn';
import { createKmsEncryptor } from '../../../adapters/secrets/kms-encryptor.ts';
import { createStepFunctionsWorkflows } from '../../../adapters/step-functions/workflows.ts';
import type { Encryptor } from '../../../core/platform/ports/configuration.ts';
import type { Workflows } from '../../../core/platform/ports/workflows.ts';
import { clientOptions, memoizePort } from './factory.ts';

/** Encrypts and decrypts task tokens with KMS. */
export const encryptor = memoizePort(
  (environment): Encryptor =>
    createKmsEncryptor({ client: new KMSClient(clientOptions), keyId: environment('ENCRYPTION_KEY_ID') }),
);

/** Starts and resumes Step Functions executions. */
export const workflows = memoizePort((environment): Workflows => {
  const machines = { investigation: environment('INVESTIGATION_ARN'), remediation: environment('REMEDIATION_ARN') };
  return createStepFunctionsWorkflows({ client: new SFNClient(clientOptions), machines });
});
