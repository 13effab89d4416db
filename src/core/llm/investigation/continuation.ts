// An incident has one conversation. Each later message continues it, so that a provider reads the rest from its cache.
// One that is too long, has broken down or was shown too much starts again from the incident's records.

import type { ConversationEntry, ConversationParent } from '../../../contracts/llm/conversation.ts';
import type { AgentStatus } from '../../../contracts/llm/investigation.ts';
import { deriveId } from '../../platform/store/hash.ts';
import { countJsonBytes, type LlmPorts, loadContext } from '../client.ts';
import {
  type ConversationRef,
  listConversations,
  listObservations,
  loadInherited,
  selectEntries,
} from './conversation.ts';
import { getLimitBytes } from './loop.ts';
import type { ToolContext } from './reads/reader.ts';
import { ownsCluster } from './reads/scope.ts';

type IncidentRef = Omit<ConversationRef, 'conversation'>;

/** After these, the conversation itself may be why the model gave no answer. */
const brokenStatuses: readonly AgentStatus[] = ['failed', 'size_limit'];

/** Identifies what the model may be shown. A conversation is continued only with the same access. */
export function hashAccess({ subject: { scope }, sendLogs }: Pick<ToolContext, 'subject' | 'sendLogs'>): string {
  const { isPermitted, projectNamespaces, connectedNamespaces, readsClusterResources } = scope;
  const namespaces = [
    projectNamespaces?.toSorted(),
    connectedNamespaces,
    ownsCluster(scope),
    isPermitted === undefined,
  ];
  return deriveId(JSON.stringify([namespaces, readsClusterResources, sendLogs]));
}

/** Whether a conversation has ended its last message, with the same access, and has room for another investigation. */
async function canContinue(
  ports: LlmPorts,
  request: IncidentRef & { task: 'investigation' | 'question' },
  entries: readonly ConversationEntry[],
  access: string,
): Promise<boolean> {
  const last = entries.at(-1);
  if (last?.type !== 'end' || brokenStatuses.includes(last.status)) return false;
  if (selectEntries(entries, 'message').at(-1)?.access !== access) return false;
  const context = await loadContext(ports, request);
  return context.ok && countJsonBytes(listObservations(entries)) < getLimitBytes(context.value).reading / 2;
}

/** Selects the conversation for a message of an investigation: the one that has it, the incident's latest, or a new one. */
export async function selectConversation(
  ports: LlmPorts,
  { tenant, incident }: IncidentRef,
  { message, access }: { message: string; access: string },
): Promise<string> {
  const task = 'investigation';
  const all = (await listConversations(ports.store, tenant, incident)).filter(({ progress }) => progress.task === task);
  const resumed = all.find(({ entries }) => selectEntries(entries, 'message').some(({ id }) => id === message));
  if (resumed) return resumed.progress.conversation;
  const latest = all.at(-1);
  const isContinued = latest && (await canContinue(ports, { tenant, incident, task }, latest.entries, access));
  return isContinued ? latest.progress.conversation : message;
}

/**
 * Selects what a question continues: the incident's conversation or, if that has not gone on since, the asker's previous
 * question. A question is a branch, because whoever writes text for the model can steer the plans that follow it.
 *
 * @param earlier - The IDs of the questions that the model may see with this one.
 * @returns Undefined if the question needs a separate conversation.
 */
export async function selectParent(
  ports: LlmPorts,
  { tenant, incident }: IncidentRef,
  { earlier, access }: { earlier: readonly string[]; access: string },
): Promise<ConversationParent | undefined> {
  const all = await listConversations(ports.store, tenant, incident);
  const main = all.findLast(({ progress }) => progress.task === 'investigation');
  const previous = all.findLast(({ progress }) => earlier.includes(progress.conversation));
  const listMessageIds = (entries: readonly ConversationEntry[]) =>
    selectEntries(entries, 'message').map(({ id }) => id);
  const latestMessage = main && listMessageIds(main.entries).at(-1);
  for (const { progress, entries: own } of [previous ?? [], main ?? []].flat()) {
    const parent = { conversation: progress.conversation, length: own.length };
    const entries = await loadInherited(ports.store, { tenant, incident }, parent);
    const isCurrent = latestMessage === undefined || listMessageIds(entries).includes(latestMessage);
    if (isCurrent && (await canContinue(ports, { tenant, incident, task: 'question' }, entries, access))) return parent;
  }
  return undefined;
}
