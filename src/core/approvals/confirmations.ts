import type { Confirmation } from '../../contracts/remediation/remediation.ts';
import { deriveId } from '../platform/store/hash.ts';
import { deriveApprovalId } from './requests.ts';

/** Derives the id of the request that a proposal waits for: its latest confirmation, or else its plan approval. */
export const deriveCurrentRequestId = ({
  id,
  confirmation,
}: {
  id: string;
  confirmation?: Pick<Confirmation, 'topic'> | undefined;
}): string => (confirmation === undefined ? deriveApprovalId(id) : deriveId(id, 'confirmation', confirmation.topic));

const interruptionPrefix = 'interruption ';

/** Identifies the question after an interruption, counted from 1. */
export const getInterruptionTopic = (interruption: number): string => `${interruptionPrefix}${interruption}`;

/** Whether a topic is that of a question after an interruption. */
export const isInterruptionTopic = (topic: string): boolean => topic.startsWith(interruptionPrefix);
