import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { createEksToken } from '../../../../src/adapters/eks/token.ts';
import { verifyEksToken } from '../../../../tools/stack/stand-ins/sigv4.ts';
import reference from '../../../fixtures/eks/tokens.json' with { type: 'json' };

const { accessKeyId, secretAccessKey, cases } = reference;

test.each(cases)('$region $cluster: matches the token of the reference signer', async (testCase) => {
  const { region, cluster, at, sessionToken, token } = testCase;
  const credentials = { accessKeyId, secretAccessKey, sessionToken };
  expect(await createEksToken({ cluster, region, credentials, at: new Date(at) })).toBe(token);
});

test('a token is valid only for its cluster and for 15 minutes', async () => {
  const names = fc.stringMatching(/^[0-9A-Za-z][A-Za-z0-9_-]{0,99}$/);
  const regions = fc.constantFrom('us-east-1', 'cn-northwest-1', 'eusc-de-east-1', 'us-gov-east-1');
  const dates = fc.date({ min: new Date('2020-01-01'), max: new Date('2099-01-01'), noInvalidDate: true });
  const text = fc.base64String({ minLength: 4, maxLength: 400 });
  const run = fc.property(names, regions, dates, text, text, async (cluster, region, at, secret, session) => {
    const credentials = { accessKeyId, secretAccessKey: secret, sessionToken: session };
    const token = await createEksToken({ cluster, region, credentials, at });
    const sessions = new Map([[accessKeyId, { secretAccessKey: secret, sessionToken: session }]]);
    expect(verifyEksToken({ token, cluster, sessions, now: at })).toBe(accessKeyId);
    expect(() => verifyEksToken({ token, cluster: `${cluster}x`, sessions, now: at })).toThrow('signature');
    const late = new Date(at.getTime() + 15 * 60_000 + 1000);
    expect(() => verifyEksToken({ token, cluster, sessions, now: late })).toThrow('expired');
  });
  await fc.assert(run, { numRuns: 100 });
});
