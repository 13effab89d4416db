import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { mapAwsError } from '../../../../src/adapters/aws/errors.ts';
import { createKmsEncryptor } from '../../../../src/adapters/secrets/kms-encryptor.ts';
import { getExecutionArn } from '../../../../src/adapters/step-functions/workflows.ts';
import { createS3ObjectStore } from '../../../../src/adapters/store/s3/object-store.ts';
import { type ErrorCode, errorCodes, MendgateError } from '../../../../src/contracts/common/errors.ts';
import { catchErrorCode } from '../../../support/port-contracts/fixtures.ts';

const sdkError = (name: string, extra: object = {}) => Object.assign(new Error('details'), { name, ...extra });

describe('AWS error mapping', () => {
  test.each<[ErrorCode, Error]>([
    ['Throttled', sdkError('ThrottlingException')],
    ['Throttled', sdkError('SlowDown')],
    ['Throttled', sdkError('AWS.SimpleQueueService.RequestThrottled')],
    ['Throttled', sdkError('ExecutionLimitExceeded')],
    ['Throttled', sdkError('LimitExceededException')],
    ['Throttled', sdkError('SomethingNew', { $retryable: { throttling: true } })],
    ['Contended', sdkError('ConditionalRequestConflict')],
    ['Internal', sdkError('ValidationException')],
    ['Internal', sdkError('AWS.SimpleQueueService.InvalidMessageContents')],
    ['Unavailable', sdkError('AccessDenied')],
    ['Unavailable', sdkError('ExpiredTokenException')],
    ['Unavailable', sdkError('NoSuchBucket')],
    ['Unavailable', sdkError('StateMachineDoesNotExist')],
    ['Unavailable', sdkError('TimeoutError')],
    ['Unavailable', sdkError('InternalServerError')],
    ['Unavailable', sdkError('Error', { code: 'ECONNREFUSED' })],
  ])('%s: %s', (code, thrown) => {
    const error = mapAwsError(thrown, 'bucket b');
    expect(error.code).toBe(code);
    expect(error.message).toMatch(/^bucket b: \S+: details$/);
    expect(error.hint).not.toBe('');
  });

  test('passes a MendgateError through and converts any other value', async () => {
    const original = new MendgateError('TooLarge', 'a', 'b');
    expect(mapAwsError(original, 'x')).toBe(original);
    await fc.assert(fc.property(fc.anything(), (thrown) => errorCodes[mapAwsError(thrown, 'x').code] !== undefined));
  });
});

test('builds an execution ARN from a state machine or alias ARN', () => {
  const machine = 'arn:aws:states:eu-central-1:123456789012:stateMachine:investigation';
  const execution = 'arn:aws:states:eu-central-1:123456789012:execution:investigation:01K';
  expect(getExecutionArn(machine, '01K')).toBe(execution);
  expect(getExecutionArn(`${machine}:live`, '01K')).toBe(execution);
  for (const wrong of ['', 'investigation', 'arn:aws:sqs:eu-central-1:123456789012:alerts'])
    expect(() => getExecutionArn(wrong, '01K')).toThrow(MendgateError);
});

describe('KMS errors', () => {
  /** Injects documented KMS errors that the emulator does not return. */
  const createFailingEncryptor = (thrown: Error) =>
    createKmsEncryptor({ client: { send: async () => Promise.reject(thrown) } as never, keyId: 'k' });
  test.each<[ErrorCode, string]>([
    ['Forbidden', 'InvalidCiphertextException'],
    ['Forbidden', 'IncorrectKeyException'],
    ['Unavailable', 'DisabledException'],
    ['Unavailable', 'KMSInvalidStateException'],
    ['Unavailable', 'NotFoundException'],
    ['Unavailable', 'DependencyTimeoutException'],
    ['Throttled', 'ThrottlingException'],
  ])('%s: %s', async (code, name) => {
    expect(await catchErrorCode(createFailingEncryptor(sdkError(name)).decrypt('k1.AQID', 'approval:a'))).toBe(code);
  });

  test('rejects malformed ciphertext without calling KMS', async () => {
    const encryptor = createFailingEncryptor(sdkError('unexpected call'));
    for (const junk of ['', 'k1', 'k1.', 'k1.AQI=', 'k2.AQID', 'k1.AQID.x', `k1.${'A'.repeat(8196)}`])
      expect(await catchErrorCode(encryptor.decrypt(junk, 'approval:a'))).toBe('Forbidden');
  });
});

describe('concurrent S3 writes', () => {
  const createConflictingStore = (times: number) => {
    let calls = 0;
    const send = async () => {
      calls += 1;
      if (calls <= times) throw sdkError('ConditionalRequestConflict');
    };
    return { objects: createS3ObjectStore({ client: { send } as never, bucket: 'b' }), calls: () => calls };
  };
  test('retries a 409 a limited number of times', async () => {
    const twice = createConflictingStore(2);
    expect(await catchErrorCode(twice.objects.put(Buffer.from('a')))).toBe('no error');
    const always = createConflictingStore(100);
    expect(await catchErrorCode(always.objects.put(Buffer.from('a')))).toBe('Contended');
    expect(always.calls()).toBe(3);
  });
});
