import { describe } from 'vitest';
import { createSnsTopics } from '../../../src/adapters/queue/sns/topics.ts';
import { startFakeSns } from '../../support/fakes/fake-sns.ts';
import { snsContract } from '../../support/port-contracts/sns-contract.ts';

describe('SNS over HTTPS', () => {
  snsContract(async () => {
    const sns = await startFakeSns();
    return { topics: createSnsTopics({ clock: { now: () => '2026-03-01T08:01:30.000Z' }, fetch: sns.fetch }), sns };
  });
});
