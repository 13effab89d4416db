import { MendgateError } from '../../../../contracts/common/errors.ts';
import { gigabyte, type ScanUsage } from '../../../../contracts/incidents/scan-usage.ts';
import type { EvidenceClient, EvidenceReader, EvidenceScope } from '../../ports/evidence-sources.ts';
import type { Ports } from '../../ports/ports.ts';
import type { Key, Store } from '../../ports/storage.ts';
import { keys } from '../../store/keys.ts';
import { loadItem } from '../../store/read.ts';
import { schemas, upsertItem } from '../../store/schemas.ts';

type BudgetPorts = Pick<Ports, 'store' | 'settings'>;
interface IncidentRef {
  tenant: string;
  id: string;
}

const defaultMaxGigabytes = 20;
/** One search may scan this share of what is left, so that concurrent and later searches get some too. */
const searchShare = 1 / 4;
/** With less than this share of the limit left, a search would cover too little to be of use. */
const minShareLeft = 1 / 100;
const maxAttempts = 50;

/**
 * Opens the evidence sources for an incident. Log searches that a vendor charges for share the incident's limit of
 * scanned bytes, whichever step, retry or model runs them.
 */
export async function openIncidentSources(
  ports: BudgetPorts & Pick<Ports, 'evidence'>,
  incident: IncidentRef & Pick<EvidenceScope, 'project'>,
  scope: Omit<EvidenceScope, 'tenant' | 'project'>,
): Promise<EvidenceClient[]> {
  const sources = await ports.evidence.open({ ...scope, tenant: incident.tenant, project: incident.project });
  return sources.map((source) => {
    const { searchLogs, usdPerScannedGigabyte: price } = source;
    return searchLogs && price !== undefined
      ? { ...source, searchLogs: meterSearches(ports, incident, price, searchLogs) }
      : source;
  });
}

/** The bytes are reserved before a search and corrected after it, so that a crash cannot lose a charge. */
function meterSearches(
  { store, settings }: BudgetPorts,
  { tenant, id }: IncidentRef,
  usdPerGigabyte: number,
  searchLogs: EvidenceReader['searchLogs'],
): EvidenceReader['searchLogs'] {
  const key = keys.scanUsage(tenant, id);
  const charge = (usage: ScanUsage, bytes: number): ScanUsage => ({
    ...usage,
    bytes: usage.bytes + bytes,
    costUsd: Math.max(0, usage.costUsd + (bytes / gigabyte) * usdPerGigabyte),
  });
  return async (search) => {
    const { maxScannedGigabytes = defaultMaxGigabytes } = (await settings.read(tenant, 'diagnosis')).value;
    const maxBytes = maxScannedGigabytes * gigabyte;
    let reserved = 0;
    await updateUsage(store, key, (usage) => {
      if (maxBytes - usage.bytes <= maxBytes * minShareLeft)
        throw new MendgateError(
          'Throttled',
          `this incident's log searches have reached their limit of ${maxScannedGigabytes} GB`,
          'Raise `maxScannedGigabytes` in the diagnosis settings.',
        );
      reserved = Math.floor((maxBytes - usage.bytes) * searchShare);
      return charge({ ...usage, searches: usage.searches + 1, maxBytes }, reserved);
    });
    // If the amount is unknown or cannot be saved, the reservation stays.
    const settle = async (scanned: unknown) => {
      if (typeof scanned !== 'number') return;
      await updateUsage(store, key, (usage) => charge(usage, scanned - reserved)).catch(() => undefined);
    };
    try {
      const result = await searchLogs({ ...search, maxScannedBytes: reserved });
      await settle(result.scannedBytes);
      return result;
    } catch (error) {
      if (error instanceof MendgateError) await settle(error.extra.scannedBytes);
      throw error;
    }
  };
}

async function updateUsage(store: Store, key: Key, change: (usage: ScanUsage) => ScanUsage): Promise<void> {
  for (let attempt = 0; attempt < maxAttempts; attempt++) {
    const stored = await loadItem(store, schemas.scanUsage, key);
    const usage = change(stored?.value ?? { searches: 0, bytes: 0, costUsd: 0, maxBytes: 0 });
    try {
      if ((await store.write([upsertItem(schemas.scanUsage, key, stored, usage)])).ok) return;
    } catch (error) {
      if (!(error instanceof MendgateError && error.code === 'Contended')) throw error;
    }
  }
  throw new MendgateError('Contended', 'too many concurrent log searches for this incident', 'Wait and retry.');
}
