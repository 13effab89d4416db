import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import type { ClusterStateRecord } from '../../../src/contracts/diagnosis/cluster-state.ts';
import type { Diagnosis } from '../../../src/contracts/diagnosis/diagnosis.ts';
import { collectClusterState } from '../../../src/core/diagnosis/collect/collect.ts';
import { diagnose } from '../../../src/core/diagnosis/diagnose.ts';
import { toDiagnosis } from '../../../src/core/diagnosis/result.ts';
import { type IncidentReplay, loadIncident } from './replay.ts';
import type { ExpectedFinding } from './schemas.ts';

/** The directory that contains the recorded incidents. */
export const incidentsFolder = join(import.meta.dirname, '../../../test/fixtures/incidents');

/** Lists the incidents stored as a diff from a healthy cluster. Excludes 001-037, which store a full cluster state. */
export const listRecordedIncidents = (): string[] =>
  readdirSync(incidentsFolder)
    .filter((name) => /^\d{3}-/.test(name) && readdirSync(join(incidentsFolder, name)).includes('evidence.json'))
    .sort();

/** Returns the names in the held-out set. Do not inspect these incidents while working on analyzers. */
export function listHeldOutIncidents(): ReadonlySet<string> {
  try {
    return new Set(z.array(z.string()).parse(JSON.parse(readFileSync(join(incidentsFolder, 'held-out.json'), 'utf8'))));
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return new Set();
    throw error;
  }
}

/** Evidence collection settings for replays. */
export const collectionSettings = { ignoredAnnotations: [], logLines: 200, maxFollowUpQueries: 200 };

/** Collects an incident's cluster state with the production collector. */
export function collectIncident({ incident, cluster }: IncidentReplay): Promise<ClusterStateRecord> {
  const { at, application } = incident.evidence;
  return collectClusterState({ cluster, source: application, at, scope: {}, settings: collectionSettings });
}

/** Loads and diagnoses an incident by directory name. */
export async function diagnoseIncident(
  name: string,
): Promise<{ incident: IncidentReplay['incident']; diagnosis: Diagnosis }> {
  const replay = loadIncident(incidentsFolder, name);
  return { incident: replay.incident, diagnosis: toDiagnosis(diagnose(await collectIncident(replay), {})) };
}

/** A finding reported by the diagnosis. */
export type ReportedFinding = Diagnosis['findings'][number];
/** Formats the object of a finding as `Kind namespace/name`. */
export const formatTarget = ({
  kind,
  namespace,
  name,
}: {
  kind: string;
  namespace?: string | undefined;
  name: string;
}): string => `${kind} ${namespace === undefined ? '' : `${namespace}/`}${name}`;
/** The answers of recorded incidents name failure modes. This says which causes count as a match for each. */
const failureModes = z
  .record(z.string(), z.array(z.int()))
  .parse(JSON.parse(readFileSync(join(import.meta.dirname, 'failure-modes.json'), 'utf8')));

/** Returns the failure mode IDs covered by a finding's cause. */
export const getFailureModes = (finding: ReportedFinding): readonly number[] => failureModes[finding.cause.id] ?? [];

/** Whether a finding matches the object, failure mode and container of the expected finding or an alternative. */
export const isExactMatch = (finding: ReportedFinding, expected: ExpectedFinding): boolean =>
  [expected, ...(expected.or ?? [])].some(
    ({ object, modes, container }) =>
      formatTarget(finding.object) === object &&
      modes.some((mode) => getFailureModes(finding).includes(mode)) &&
      (container === undefined || finding.object.container === undefined || finding.object.container === container),
  );
