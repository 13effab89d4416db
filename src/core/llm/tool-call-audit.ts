// Records what a model sends to an MCP server. LLM functions cannot write an incident's audit log, so they store an
// outbox row before each call, and `deliver-outbox` appends the entry.

import { tenantLogId } from '../../contracts/incidents/audit-log.ts';
import { isPrivateThread } from '../../contracts/llm/private-thread.ts';
import type { OutboxRow } from '../../contracts/store/items.ts';
import { normalizeLine } from '../../text/text.ts';
import { redactText } from '../platform/common/redaction.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { buildSystemEntry, commit } from '../platform/store/commit.ts';
import { deriveId } from '../platform/store/hash.ts';
import { callOutboxPrefix, keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { createItem, deleteItem, type Stored, schemas } from '../platform/store/schemas.ts';

/** A call of a source's tool. `arguments` is the JSON that is sent. */
export interface SourceToolCall {
  source: string;
  tool: string;
  arguments: string;
}

/** Longer arguments are not sent, so that an audit entry always has all of them. In characters. */
export const maxArgumentsLength = 2000;

/** Queues the audit entry of a call that is about to be made. */
export async function recordToolCall(
  { store, clock }: Pick<Ports, 'store' | 'clock'>,
  { tenant, incident }: { tenant: string; incident: string },
  call: SourceToolCall,
): Promise<void> {
  const at = clock.now();
  const id = `${callOutboxPrefix}${deriveId(at, call.source, call.tool, call.arguments)}`;
  const row = { kind: 'call', id, tenant, incident, at, ...call } as const;
  // Ignore a conflict: the existing row has the same content.
  await store.write([createItem(schemas.outbox, keys.outbox(tenant, incident, id), row)]);
}

/** Appends a queued call to the incident's audit log or, for a private thread, to the tenant's. Safe to retry. */
export async function auditToolCall(
  { store, clock }: Pick<Ports, 'store' | 'clock'>,
  row: Stored<Extract<OutboxRow, { kind: 'call' }>>,
): Promise<void> {
  const { tenant, incident, tool, source } = row.value;
  // An LLM function wrote this row.
  const detail = {
    message: normalizeLine(redactText(`${tool} of ${source}`), 300),
    arguments: normalizeLine(redactText(row.value.arguments), maxArgumentsLength),
  };
  await commit(store, { tenant, incident: isPrivateThread(incident) ? tenantLogId : incident }, async () => {
    const stored = await loadItem(store, schemas.outbox, row.key);
    if (stored === undefined) return { output: null };
    const log = [buildSystemEntry('deliver-outbox', clock.now(), 'tool_called', incident, detail)];
    return { output: null, writes: [deleteItem(stored)], log };
  });
}
