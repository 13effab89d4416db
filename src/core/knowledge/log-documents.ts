import type { DocumentRef } from '../../contracts/knowledge/document.ts';
import type { Ports } from '../platform/ports/ports.ts';

/** Whether a tenant allows logs to be sent to a language model or an embedding model. */
export const maySendLogs = async (settings: Ports['settings'], tenant: string): Promise<boolean> =>
  (await settings.read(tenant, 'llm')).value.sendLogs !== false;

/** Whether a passage is from a log, or from Mendgate's record of an incident, which quotes its evidence. */
export const mayQuoteLogs = ({ document }: { document: Pick<DocumentRef, 'type' | 'source'> }): boolean =>
  document.type === 'log' || document.source === 'mendgate';
