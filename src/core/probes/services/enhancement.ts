import { MendgateError } from '../../../contracts/common/errors.ts';
import { notConfigured } from '../../../contracts/llm/call.ts';
import type { Enhancement } from '../../../contracts/probes/schedule.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { keys } from '../../platform/store/keys.ts';
import { createItem, schemas } from '../../platform/store/schemas.ts';
import { enhanceReport } from '../enhance.ts';
import { requireManifest } from './manifests.ts';
import { describeRun, loadRun, type RunRef, readAttachments, readReport, toRunFailure } from './reports.ts';

type EnhancementPorts = Parameters<typeof enhanceReport>[0] & Pick<Ports, 'store' | 'reportReader'>;

/** Completes an enhanced run. A failed investigation is recorded instead of retried, because each attempt is billed. */
export async function processEnhancement(ports: EnhancementPorts, ref: RunRef): Promise<void> {
  const stored = await loadRun(ports.store, ref);
  const run = stored && (await describeRun(ports, ref.tenant, stored.value));
  if (run?.status !== 'pending' || run.baseReport === undefined) return;
  const result = await enhance(ports, ref, run.baseReport).catch(toRunFailure);
  await ports.store.write([createItem(schemas.enhancement, keys.enhancement(ref.tenant, run.id), result)]);
}

async function enhance(ports: EnhancementPorts, ref: RunRef, baseId: string): Promise<Enhancement> {
  const { store, reportReader, llm } = ports;
  const { tenant, run: id } = ref;
  if (llm.models === undefined) throw new MendgateError('Unsupported', notConfigured.message, notConfigured.hint);
  const { manifest } = (await requireManifest(store, ref)).value;
  const base = (await loadRun(store, { ...ref, run: baseId }))?.value;
  const report = base && (await readReport(ports, tenant, base));
  if (!base || !report) throw new MendgateError('NotFound', `report ${baseId} has expired`, 'Start a new run.');
  const attachments = await readAttachments(reportReader, tenant, base);
  const { issues, enhanced } = (await enhanceReport(ports, { tenant, id, manifest }, { report, attachments })).report;
  const additions = issues.map((issue, index) => ({
    id: issue.id,
    ...(issue.hypothesis && { hypothesis: issue.hypothesis }),
    evidence: issue.evidence.slice(report.issues[index]?.evidence.length),
    fixes: issue.fixes.filter(({ origin }) => origin === 'llm'),
  }));
  return { status: 'completed', enhanced, additions };
}
