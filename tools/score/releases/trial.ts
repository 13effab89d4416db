// Makes one release, and records what Mendgate does about it.
import { setTimeout } from 'node:timers/promises';
import type { JudgedRelease } from '../../../src/contracts/releases/release.ts';
import { pollUntil } from '../../k8s/poll.ts';
import { listPendingPlans } from '../faults/responders/approver.ts';
import type { Case } from './cases.ts';
import { releasedName, type Testbed } from './testbed.ts';

/** How long a service has traffic before its release. */
const baselineMs = 180_000;
/** How long Mendgate may take for a verdict, and after "worse" for an approval request. */
const limitsMs = { verdict: 600_000, request: 120_000 };
/** An incident that opens this long after another verdict still counts. */
const watchMs = 30_000;
const intervalMs = 3000;

/** What happened in one case. Seconds count from when the release was applied. */
export interface Trial {
  case: Case;
  /** Absent if Mendgate did not notice the release. */
  release?: JudgedRelease | undefined;
  verdictSeconds?: number | undefined;
  incidents: string[];
  /** The first plan that was offered for approval. */
  request?: { title: string; seconds: number } | undefined;
  /** What users saw before the release and after it. A request is bad if it failed or took over a second. */
  requests: Record<'before' | 'after', { total: number; bad: number }>;
}

/** Runs a case. No pipeline waits for the verdict, so the release is found by a scheduled read. */
export async function runTrial(testbed: Testbed, subject: Case): Promise<Trial> {
  const { api, listIncidents } = testbed.server;
  await using installation = await testbed.install(subject);
  const { service, other } = installation;
  const otherMs = 1000 * (subject.otherFailsAfterSeconds ?? 0);
  await setTimeout(baselineMs + Math.min(0, otherMs));
  if (otherMs < 0) await other?.fail().then(() => setTimeout(-otherMs));
  const [before, releasedAt] = [service.countRequests(), Date.now()];
  await service.release(subject.change);
  if (otherMs >= 0) await setTimeout(otherMs).then(other?.fail);
  const getSeconds = (time: string) => (Date.parse(time) - releasedAt) / 1000;

  let release: JudgedRelease | undefined;
  for (const end = releasedAt + limitsMs.verdict; !release?.decidedAt && Date.now() < end;) {
    await setTimeout(intervalMs);
    const query = { namespace: subject.id, from: new Date(releasedAt - 1000).toISOString() };
    release = (await api.call('list-releases', { query })).items.find(({ resource }) => resource.name === releasedName);
  }
  release &&= await api.call('get-release', { params: { release: release.id } });
  const all = service.countRequests();

  const findOffer = async () => (await listIncidents([subject.id])).flatMap(listPendingPlans)[0];
  const offer = await (release?.verdict === 'worse'
    ? pollUntil('an approval request', findOffer, { timeoutMs: limitsMs.request, intervalMs }).catch(() => undefined)
    : setTimeout(watchMs).then(findOffer));
  return {
    case: subject,
    release,
    verdictSeconds: release?.decidedAt === undefined ? undefined : getSeconds(release.decidedAt),
    incidents: (await listIncidents([subject.id])).map(({ incident }) => incident.id),
    request: offer && { title: offer.plan.title, seconds: getSeconds(offer.request.openedAt) },
    requests: { before, after: { total: all.total - before.total, bad: all.bad - before.bad } },
  };
}
