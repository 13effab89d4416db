import type { SnapshotFile } from '../../adapters/snapshot/files.ts';
import { MendgateError, toMendgateError } from '../../contracts/common/errors.ts';
import { IncidentSnapshot, type MeasuredFix } from '../../contracts/incidents/snapshot.ts';
import type { Assessment } from '../../contracts/remediation/verification.ts';
import { assess } from '../../core/execution/verification/assess.ts';
import { assessRelapse } from '../../core/execution/verification/relapse.ts';
import { parseUntrustedJson, toValidationError } from '../../core/platform/common/parse-json.ts';
import { decodeText } from '../../text/decode.ts';
import { translateExport } from './earlier-exports.ts';

const maxMegabytes = 256;
const limits = { bytes: maxMegabytes * 1024 * 1024, depth: 128, nodes: 20_000_000 };

/** A fix of an exported incident, and the verdict that this version gives on its measurements. */
export interface ReplayedVerdict {
  recorded: MeasuredFix;
  replayed: Assessment;
}

/** Judges the measurements of an exported fix again. Those that go on after a verdict may show a relapse. */
export const replayVerdict = (recorded: MeasuredFix): ReplayedVerdict => ({
  recorded,
  replayed: (recorded.watchedFrom === undefined ? undefined : assessRelapse(recorded)) ?? assess(recorded),
});

/**
 * Reads an exported incident. The file is untrusted.
 *
 * @throws MendgateError `InvalidInput` if it is too large, damaged or from a newer version.
 */
export async function readIncidentSnapshot(file: SnapshotFile): Promise<IncidentSnapshot> {
  const hint =
    'Export it again with `mendgate incidents evidence ID --export FILE`, and use the same version to read it.';
  try {
    if (file.bytes > limits.bytes) throw new MendgateError('TooLarge', `larger than ${maxMegabytes} MB`, hint);
    const json = Buffer.from(decodeText(await file.read()));
    const parsed = IncidentSnapshot.safeParse(translateExport(parseUntrustedJson(json, limits)));
    if (parsed.success) return parsed.data;
    throw toValidationError(parsed.error, hint);
  } catch (error) {
    throw new MendgateError(
      'InvalidInput',
      `cannot read the exported incident: ${toMendgateError(error).message}`,
      hint,
    );
  }
}
