import type { Instant } from '../../../contracts/common/time.ts';
import type { RecordedTask } from '../../../contracts/llm/call.ts';
import type { ConversationEntry, ConversationParent } from '../../../contracts/llm/conversation.ts';
import type { AgentStatus, AgentStep, Observation } from '../../../contracts/llm/investigation.ts';
import { compareStrings } from '../../evidence/state/cluster-state.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { keys, llmPartition, prefixes } from '../../platform/store/keys.ts';
import { listItems, loadItem, loadItems } from '../../platform/store/read.ts';
import { deleteItem, type Stored, schemas, updateItem, upsertItem } from '../../platform/store/schemas.ts';

/** Identifies a conversation. */
export interface ConversationRef {
  tenant: string;
  /** The incident whose budget pays. */
  incident: string;
  /** Unique within the incident, and the same in every attempt. */
  conversation: string;
}

/** The entries of one type. */
export type EntryOf<Type extends ConversationEntry['type']> = Extract<ConversationEntry, { type: Type }>;

/** Selects the entries of one type. */
export const selectEntries = <Type extends ConversationEntry['type']>(
  entries: readonly ConversationEntry[],
  type: Type,
): EntryOf<Type>[] => entries.filter((entry): entry is EntryOf<Type> => entry.type === type);

/** Leaves out the waits, which the model does not see. */
export const omitWaits = (entries: readonly ConversationEntry[]): ConversationEntry[] =>
  entries.filter(({ type }) => type !== 'wait');

/** Lists everything that the model was shown. */
export const listObservations = (entries: readonly ConversationEntry[]): Observation[] =>
  entries.flatMap((entry) => ('observations' in entry ? entry.observations : []));

/** Lists the steps in the form that users see. */
export const listSteps = (entries: readonly ConversationEntry[]): AgentStep[] =>
  selectEntries(entries, 'results').flatMap(({ steps }) => steps);

/** Reads the finished entries of a conversation, oldest first. */
export async function loadEntries(
  store: Pick<Store, 'query'>,
  { tenant, incident, conversation }: ConversationRef,
): Promise<ConversationEntry[]> {
  const prefix = prefixes.llmConversation(conversation);
  const items = await loadItems(store, schemas.llmConversation, llmPartition(tenant, incident), prefix);
  return items.map(({ value }) => value).filter(({ type }) => type !== 'claim');
}

/** Returns what a conversation branches off from. */
export const findParent = ([first]: readonly ConversationEntry[]): ConversationParent | undefined =>
  first?.type === 'message' ? first.parent : undefined;

/** Reads the entries that a model is shown before those of a branch. */
export async function loadInherited(
  store: Pick<Store, 'query'>,
  { tenant, incident }: Omit<ConversationRef, 'conversation'>,
  parent: ConversationParent | undefined,
): Promise<ConversationEntry[]> {
  if (parent === undefined) return [];
  const entries = await loadEntries(store, { tenant, incident, conversation: parent.conversation });
  return [
    ...(await loadInherited(store, { tenant, incident }, findParent(entries))),
    ...entries.slice(0, parent.length),
  ];
}

/** What an agent has done and seen so far. */
export interface AgentProgress {
  conversation: string;
  /** The task and time of the first message. */
  task: RecordedTask;
  startedAt: Instant;
  /** The status of the latest message. It stays `running` or `waiting` if no attempt continues the conversation. */
  status: AgentStatus | 'running' | 'waiting';
  steps: AgentStep[];
  observations: Observation[];
}

function toProgress(conversation: string, entries: readonly ConversationEntry[]): AgentProgress[] {
  const [first] = entries;
  const last = entries.findLast(({ type }) => type !== 'claim');
  if (first?.type !== 'message') return [];
  const unfinished = last?.type === 'wait' ? 'waiting' : 'running';
  const status = last?.type === 'end' ? last.status : unfinished;
  // The steps of a branch are stored with the numbers that follow those of its parent.
  const steps = listSteps(entries).map((step, index) => ({ ...step, number: index + 1 }));
  const seen = { steps, observations: listObservations(entries) };
  return [{ conversation, task: first.task, startedAt: first.at, status, ...seen }];
}

/** Reads the progress of a conversation. Returns undefined if it has not started. */
export const readAgentProgress = async (
  store: Pick<Store, 'query'>,
  ref: ConversationRef,
): Promise<AgentProgress | undefined> => toProgress(ref.conversation, await loadEntries(store, ref))[0];

/** Reads all conversations of an incident with their entries, oldest first. */
export async function listConversations(store: Pick<Store, 'query'>, tenant: string, incident: string) {
  const partition = llmPartition(tenant, incident);
  const items = await listItems(store, schemas.llmConversation, partition, prefixes.llmConversations);
  return [...Map.groupBy(items, ({ key }) => decodeURIComponent(key.sk.split('#')[1] ?? ''))]
    .flatMap(([conversation, group]) => {
      const entries = group.map(({ value }) => value);
      return toProgress(conversation, entries).map((progress) => ({ progress, entries }));
    })
    .toSorted((a, b) => compareStrings(a.progress.startedAt, b.progress.startedAt));
}

/** Reads the progress of all conversations of an incident, oldest first. */
export const listAgentProgress = async (
  store: Pick<Store, 'query'>,
  tenant: string,
  incident: string,
): Promise<AgentProgress[]> => (await listConversations(store, tenant, incident)).map(({ progress }) => progress);

/**
 * Claims a position, produces its entry and stores it, so that concurrent attempts do not both pay for it.
 *
 * @param position - The number of earlier entries.
 * @returns The entry at that position, which may be another attempt's, or undefined while another attempt has the claim.
 */
export async function appendEntry(
  store: Store,
  { tenant, incident, conversation }: ConversationRef,
  { position, now, until }: { position: number; now: Instant; until: Instant },
  produce: () => Promise<ConversationEntry>,
): Promise<ConversationEntry | undefined> {
  const schema = schemas.llmConversation;
  const key = keys.llmConversation(tenant, incident, conversation, position);
  const stored = await loadItem(store, schema, key);
  if (stored !== undefined && stored.value.type !== 'claim') return stored.value;
  if (stored?.value.type === 'claim' && stored.value.until > now) return undefined;
  const claim: Stored<ConversationEntry> = { key, rev: (stored?.rev ?? 0) + 1, value: { type: 'claim', until } };
  if (!(await store.write([upsertItem(schema, key, stored, claim.value)])).ok) return undefined;
  let entry: ConversationEntry;
  try {
    entry = await produce();
  } catch (error) {
    // The retry then does not have to wait. If this write fails too, the claim expires.
    await store.write([deleteItem(claim)]).catch(() => undefined);
    throw error;
  }
  return (await store.write([updateItem(schema, claim, entry)])).ok ? entry : undefined;
}
