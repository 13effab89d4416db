import { describe } from 'vitest';
import { createSnsTopics } from '../../src/adapters/sns/topics.ts';
import { snsContract } from './sns-contract.ts';
import { startFakeSns } from './support/fake-sns.ts';

describe('SNS over HTTPS', () => {
  snsContract(async () => {
    const sns = await startFakeSns();
    return { topics: createSnsTopics({ clock: { now: () => '2026-03-01T08:01:30.000Z' }, fetch: sns.fetch }), sns };
  });
});
