import type { InvestigationResult } from '../../../contracts/llm/investigation.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { keys } from '../../platform/store/keys.ts';
import { loadItem } from '../../platform/store/read.ts';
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
