import { createHash, createHmac, randomBytes } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import * as z from 'zod';
import {
  getCheckedLayout,
  initializeDataDirectory,
  makeDirectory,
  mapDirectoryError,
} from '../../../adapters/filesystem/layout.ts';
import { writePrivateFile } from '../../../adapters/filesystem/private-file.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { type Json, parseTrustedJson } from '../../../contracts/common/json.ts';
import { ServiceManifest } from '../../../contracts/probes/manifest.ts';
import { ProbeReport, ReportId } from '../../../contracts/probes/report.ts';
import { ApprovedManifest, Review } from '../../../contracts/probes/review.ts';
import { hashJson } from '../../../core/platform/store/hash.ts';
import { listApprovedActions } from '../../../core/probes/plan.ts';
import { renderHtmlReport, renderMarkdownReport } from '../../../core/probes/render.ts';
import type { ProbeRun } from '../../../core/probes/run-probes.ts';

const ManifestSource = z.strictObject({ directory: z.string(), manifest: ServiceManifest });
/** A parsed manifest and the directory of its file. */
export type ManifestSource = z.infer<typeof ManifestSource>;

/** A report in the data directory. `path` is its folder. */
export interface SavedReport {
  path: string;
  report: ProbeReport;
  source: ManifestSource;
  review: Review;
}

const maxReports = 200;

const getRoot = (data: string): string => getCheckedLayout(data).reports;
const writeJson = (path: string, value: unknown): void => writePrivateFile(path, `${JSON.stringify(value, null, 2)}\n`);

function readJson<T>(path: string, schema: z.ZodType<T>): T | undefined {
  try {
    return schema.parse(parseTrustedJson(readFileSync(path, 'utf8')));
  } catch {
    return undefined;
  }
}

function listIds(data: string): string[] {
  const names = existsSync(getRoot(data)) ? readdirSync(getRoot(data)) : [];
  return names
    .filter((name) => ReportId.safeParse(name).success)
    .sort()
    .reverse();
}

function readReport(data: string, id: string): SavedReport | undefined {
  const path = join(getRoot(data), id);
  const report = readJson(join(path, 'report.json'), ProbeReport);
  const source = readJson(join(path, 'source.json'), ManifestSource);
  return report && source && { path, report, source, review: readJson(join(path, 'review.json'), Review) ?? {} };
}

/** Reads the saved reports, newest first. Incomplete ones are skipped. */
export function* iterateReports(data: string): Generator<SavedReport> {
  for (const id of listIds(data)) {
    const saved = readReport(data, id);
    if (saved !== undefined) yield saved;
  }
}

/**
 * Loads a report by its ID or any path in its folder. Defaults to the latest.
 *
 * @throws MendgateError `NotFound`.
 */
export function loadReport(data: string, name?: string): SavedReport {
  const id = listIds(data).find((candidate) => name?.includes(candidate));
  const [saved] = name === undefined ? iterateReports(data) : [id && readReport(data, id)];
  if (saved) return saved;
  const message = name === undefined ? 'there are no probe reports' : `report ${name} not found`;
  throw new MendgateError(
    'NotFound',
    message,
    'Run `mendgate services probe MANIFEST`, or list reports with `mendgate services probe reports`.',
  );
}

/** Saves a report in every format and deletes the oldest ones. It takes no lock, so a server may be running. */
export function saveReport(data: string, source: ManifestSource, run: ProbeRun): SavedReport {
  const { report, attachments } = run;
  const path = join(getRoot(data), report.id);
  try {
    initializeDataDirectory(data);
    const review = findIgnored(data, source, report);
    makeDirectory(path);
    for (const [name, bytes] of attachments) writePrivateFile(join(path, name), bytes);
    writePrivateFile(join(path, 'report.html'), renderHtmlReport(run));
    writePrivateFile(join(path, 'report.md'), renderMarkdownReport(report));
    for (const [name, value] of Object.entries({ source, review, report }))
      writeJson(join(path, `${name}.json`), value);
    for (const id of listIds(data).slice(maxReports)) rmSync(join(getRoot(data), id), { recursive: true, force: true });
    return { path, report, source, review };
  } catch (error) {
    throw mapDirectoryError(error, data);
  }
}

/** Reads the saved reports of one manifest, newest first. */
export function* iterateHistory(data: string, { directory, manifest }: ManifestSource): Generator<SavedReport> {
  for (const saved of iterateReports(data))
    if (saved.source.directory === directory && saved.report.manifest === manifest.name) yield saved;
}

/** An issue stays ignored until a run no longer finds it. */
function findIgnored(data: string, source: ManifestSource, { issues }: ProbeReport): Review {
  const current = new Set(issues.map(({ id }) => id));
  const [previous] = iterateHistory(data, source);
  return Object.fromEntries(
    Object.entries(previous?.review ?? {}).filter(([id, { verdict }]) => verdict === 'ignored' && current.has(id)),
  );
}

/**
 * Saves a report's decisions and updates its approved manifest.
 *
 * @returns The path of the approved manifest, or undefined if nothing is approved.
 */
export function saveReview(data: string, { path, report, source, review }: SavedReport): string | undefined {
  writeJson(join(path, 'review.json'), review);
  const file = join(path, 'approved.json');
  const actions = listApprovedActions(source.manifest, report, review);
  if (actions.length === 0) return void rmSync(file, { force: true });
  const times = Object.values(review).flatMap(({ verdict, at }) => (verdict === 'approved' ? at : []));
  const content = {
    schema: 'mendgate.approved-actions/1',
    at: times.sort().at(-1),
    by: userInfo().username,
    report: report.id,
    actions,
  };
  const keyPath = getKeyPath(data);
  if (!existsSync(keyPath)) writePrivateFile(keyPath, randomBytes(32));
  writeJson(file, { ...content, signature: sign(data, content) });
  return file;
}

const getKeyPath = (data: string): string => join(getRoot(data), 'signing.key');

function sign(data: string, content: object): string | undefined {
  if (!existsSync(getKeyPath(data))) return undefined;
  return createHmac('sha256', readFileSync(getKeyPath(data)))
    .update(hashJson(content as Json))
    .digest('hex');
}

/**
 * Checks an approved manifest and loads its report.
 *
 * @throws MendgateError `InvalidInput` for another kind of file, or `Forbidden` if it was edited or withdrawn.
 */
export function readApprovedManifest(
  data: string,
  text: string,
): { approved: ApprovedManifest; hash: string; saved: SavedReport } {
  const hint = 'Run `mendgate services review`, and apply the file that it writes.';
  let parsed: ApprovedManifest | undefined;
  try {
    parsed = ApprovedManifest.safeParse(parseTrustedJson(text)).data;
  } catch {
    throw new MendgateError('InvalidInput', 'the file is not a manifest of approved actions', hint);
  }
  const { signature, ...content } = parsed ?? {};
  if (parsed === undefined || signature !== sign(data, content))
    throw new MendgateError(
      'Forbidden',
      'the approved manifest was edited, or was written with another data directory',
      hint,
    );
  const saved = loadReport(data, parsed.report);
  const current = listApprovedActions(saved.source.manifest, saved.report, saved.review).map((action) =>
    hashJson(action as Json),
  );
  if (!parsed.actions.every((action) => current.includes(hashJson(action as Json))))
    throw new MendgateError('Forbidden', 'a later review withdrew an approval in this manifest', hint);
  return { approved: parsed, hash: createHash('sha256').update(text).digest('hex'), saved };
}
