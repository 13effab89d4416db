// Decides whether a model is asked again, and in which conversation.
import { isDecisive } from '../../diagnosis/result.ts';
import { toTargetKey } from '../../evidence/format.ts';
import { deriveId, hashJson } from '../../platform/store/hash.ts';
import { countJsonBytes, type LlmPorts, loadContext } from '../client.ts';
import { listCandidates } from '../fixes/candidates.ts';
import type { Background } from './context.ts';
import { listConversations, selectEntries } from './conversation.ts';
import { getLimitBytes } from './loop.ts';
import { getChangeId } from './reads/changes.ts';
import type { InvestigationSubject } from './subject.ts';

/**
 * Identifies what a decision depends on: the alerts, the findings and fixes of the rules, the recorded changes, the
 * earlier attempts and a user's hint. Newer logs and metrics, and the weak findings that follow from them, are
 * the same situation.
 */
export function hashSituation(
  subject: InvestigationSubject,
  { alerts = [], spentFixes = [], hint = '' }: Background,
  more: readonly string[],
): string {
  const changes = subject.clusterState.reads.flatMap(({ result }) => (result.is === 'changes' ? result.items : []));
  const parts = [
    alerts.map(({ title }) => title),
    subject.diagnosis.findings.filter(isDecisive).map(({ cause, object }) => `${cause.id} ${toTargetKey(object)}`),
    listCandidates(subject).flatMap(({ id, isProposed }) => (isProposed ? id : [])),
    changes.filter(({ type }) => type !== undefined).map(getChangeId),
    spentFixes.map(({ result }, index) => `${index} ${result}`),
    [hint],
    more,
  ];
  return deriveId(hashJson(parts.map((part) => [...new Set(part)].sort())));
}

/**
 * Selects the conversation for a message: the one that has it, or else the latest, if that ended with an answer and
 * has room for another investigation. A new one gets the earlier attempts from its first message.
 */
export async function selectConversation(
  ports: LlmPorts,
  { tenant, incident }: { tenant: string; incident: string },
  message: string,
): Promise<{ conversation: string; isContinued: boolean }> {
  const all = (await listConversations(ports.store, tenant, incident)).filter(
    ({ progress }) => progress.task === 'investigation',
  );
  const resumed = all.find(({ entries }) => selectEntries(entries, 'message').some(({ id }) => id === message));
  const latest = all.at(-1);
  const context = await loadContext(ports, { tenant, incident, task: 'investigation' });
  const hasRoom =
    latest?.progress.status === 'answered' &&
    context.ok &&
    countJsonBytes(latest.progress.observations) < getLimitBytes(context.value).reading / 2;
  const conversation = (resumed ?? (hasRoom ? latest : undefined))?.progress.conversation ?? message;
  return { conversation, isContinued: conversation !== message };
}
