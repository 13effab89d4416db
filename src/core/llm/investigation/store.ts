import type { InvestigationResult } from '../../../contracts/llm/investigation.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { keys, llmPartition, prefixes } from '../../platform/store/keys.ts';
import { listItems, loadItem } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';

/** Reads the investigation with this answer ID. Returns undefined if the agent did not run. */
export async function loadInvestigation(
  store: Pick<Store, 'get'>,
  tenant: string,
  incident: string,
  answerId: string,
): Promise<InvestigationResult | undefined> {
  return (await loadItem(store, schemas.llmInvestigation, keys.llmInvestigation(tenant, incident, answerId)))?.value;
}

/** Reads all investigations of an incident, with their answer IDs. */
export async function listInvestigations(
  store: Pick<Store, 'query'>,
  tenant: string,
  incident: string,
): Promise<{ answer: string; result: InvestigationResult }[]> {
  const prefix = prefixes.llmInvestigation;
  const items = await listItems(store, schemas.llmInvestigation, llmPartition(tenant, incident), prefix);
  return items.map(({ key, value }) => ({ answer: key.sk.slice(prefix.length), result: value }));
}
