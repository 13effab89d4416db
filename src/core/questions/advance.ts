// Moves a question on, whenever its outbox row is delivered.

import type { ChannelJob } from '../../contracts/channels/delivery.ts';
import { isPrivateThread, type SlackAnswerJob } from '../../contracts/llm/private-thread.ts';
import type { LlmJob } from '../../contracts/llm/reasoning.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { deriveId } from '../platform/store/hash.ts';
import { loadQuestion, type QuestionRef } from './store.ts';

/** Starts what a question is waiting for: its answer, the reply in Slack, or the check of its fix. Safe to repeat. */
export async function advanceQuestion(
  {
    store,
    clock,
    llmJobs,
    channelJobs,
    workflows,
  }: Pick<Ports, 'store' | 'clock' | 'llmJobs' | 'channelJobs' | 'workflows'>,
  ref: QuestionRef,
): Promise<void> {
  const { tenant, incident, question } = ref;
  const { record, origin } = await loadQuestion(store, ref);
  if (record === undefined || origin === undefined) return;
  const outside = isPrivateThread(incident) && { tenant, thread: incident, question };
  if (record.value.status === 'pending') {
    const job: LlmJob = outside ? { kind: 'private-question', ...outside } : { kind: 'question', ...ref };
    return llmJobs.send(JSON.stringify(job));
  }

  const { channel, slack, plan, isUnconfirmed } = origin.value;
  if (outside) return slack && channelJobs.send(JSON.stringify(outside satisfies SlackAnswerJob));
  if (channel !== undefined) {
    const text = plan?.status === 'refused' ? plan.message : undefined;
    const notification = {
      id: deriveId(question, text ?? ''),
      event: 'answer',
      at: clock.now(),
      question,
      text,
    } as const;
    await channelJobs.send(
      JSON.stringify({ tenant, incident, channels: [channel], notification } satisfies ChannelJob),
    );
  }
  if (record.value.hasFix && plan === undefined && !isUnconfirmed)
    await workflows.start('investigation', deriveId(incident, question), { ...ref, groupWaitSeconds: 0 });
}
