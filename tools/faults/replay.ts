import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { signalFiles } from '../../src/adapters/snapshot/signals.ts';
import { diagnoseOffline } from '../../src/runtime/local/offline-diagnosis.ts';
import { isRightObject, judgeTrial } from './judge.ts';
import { formatTable } from './report.ts';
import { formatResource, listChangedResources } from './responders/approver.ts';
import type { Trial } from './trial.ts';

/** What the present code makes of a trial's evidence. */
export interface Replay {
  id: string;
  rightObject: boolean;
  /** The title of the first plan. */
  plan: string | undefined;
  /** The title of the first plan in the trial, and whether the trial recovered. */
  recorded: { plan: string | undefined; recovered: boolean };
}

const planSnapshot = (snapshot: string) => diagnoseOffline({ snapshot }, {}, { plans: true });

async function planWithoutHistory(archive: string) {
  const folder = mkdtempSync(join(tmpdir(), 'mendgate-replay-'));
  try {
    execFileSync('tar', ['-xzf', archive, '-C', folder, '--strip-components=1', `--exclude=${signalFiles.changes}`]);
    return await planSnapshot(folder);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/**
 * Diagnoses and plans the saved snapshots of valid trials, as `mendgate plan --snapshot` does. The alert does not
 * narrow the findings, and no plan runs.
 *
 * @param trials - By the name of their files in `folder`.
 * @param options - If `history` is false, the recorded changes are left out.
 */
export async function replayTrials(
  folder: string,
  trials: ReadonlyMap<string, Trial>,
  { history } = { history: true },
): Promise<Replay[]> {
  const replays: Replay[] = [];
  for (const [name, trial] of trials) {
    const snapshot = join(folder, `${name}.tar.gz`);
    const { invalid, recovered } = judgeTrial(trial);
    if (invalid || !existsSync(snapshot)) continue;
    const { diagnosis, plans } = await (history ? planSnapshot(snapshot) : planWithoutHistory(snapshot));
    const plan = plans[0]?.plan;
    const resources = [diagnosis.findings[0]?.object ?? [], plan ? listChangedResources(plan) : []].flat();
    replays.push({
      id: trial.case.id,
      rightObject: isRightObject(trial.case, resources.map(formatResource)),
      plan: plan?.title,
      recorded: { plan: trial.observation?.response.plans[0]?.title, recovered },
    });
  }
  return replays;
}

/** Formats replays as Markdown. */
export function formatReplays(replays: readonly Replay[]): string {
  const formatFlag = (flag: boolean) => (flag ? 'yes' : 'no');
  const rows = replays.map(({ id, rightObject, plan = '-', recorded }) => [
    id,
    formatFlag(rightObject),
    plan,
    plan === (recorded.plan ?? '-') ? 'the same' : (recorded.plan ?? '-'),
    formatFlag(recorded.recovered),
  ]);
  return formatTable([['Case', 'Right object', 'Plan', 'Plan in the trial', 'Recovered in the trial'], ...rows]);
}
