import * as z from 'zod';
import { applyChanges, type Change } from './change.ts';
import { ApiError, getApiPath } from './cluster.ts';
import { hasRestarts, isBad, selectSamples } from './health.ts';
import { encodeSecret, type Installation, waitUntil } from './installation.ts';
import { type Manifest, setField } from './manifests.ts';

/** What a candidate does to a healthy application. */
export const Screening = z.discriminatedUnion('outcome', [
  /** `rejected`: the API server does not accept it. `unclear`: it causes occasional errors. */
  z.strictObject({ outcome: z.enum(['harmless', 'rejected', 'unclear']) }),
  z.strictObject({
    outcome: z.literal('breaks'),
    /** Whether it shows only after the pods are replaced. */
    isLatent: z.boolean(),
    /** False if only a rollout sticks. */
    failsRequests: z.boolean(),
    /** The symptoms, without numbers and generated names. */
    effect: z.string(),
  }),
]);
export type Screening = z.infer<typeof Screening>;

/** The API server answers 500 for a field of the wrong type or format, and 403 if an admission plugin objects. */
const isRejection = (error: unknown): boolean =>
  error instanceof ApiError &&
  ([400, 403, 422].includes(error.status) || /typed patch|failed to convert/.test(error.message));

/** Dry-runs the changed object in an empty namespace, which saves an installation for most invalid changes. */
async function dryRunChange(installation: Installation, change: Change): Promise<void> {
  const changed = applyChanges(installation.application.manifests, [change]).get(change.object);
  if (changed === undefined) return;
  const manifest = encodeSecret(setField(changed, ['metadata', 'namespace'], 'default') as Manifest);
  await installation.cluster.send('PATCH', `${getApiPath(manifest)}?fieldManager=deploy&dryRun=All`, manifest);
}

/** Waits until the application has been healthy for `holdMs`, or has been mostly unhealthy for half a minute. */
async function observe({ samples }: Installation, holdMs: number): Promise<Screening['outcome']> {
  const start = Date.now();
  const classify = (): Screening['outcome'] => {
    const now = samples.at(-1)?.at ?? start;
    const held = selectSamples(samples, now - holdMs);
    if (now - start > holdMs && !held.some(isBad) && !hasRestarts(held)) return 'harmless';
    // A rollout takes a while, and a liveness probe may end the problem.
    const recent = selectSamples(samples, now - 30_000);
    const isFailing = recent.filter(isBad).length >= recent.length / 2 && recent.slice(-3).every(isBad);
    return now - start > 60_000 && isFailing ? 'breaks' : 'unclear';
  };
  await waitUntil(() => classify() !== 'unclear', holdMs + 150_000);
  return classify();
}

/** How long an application must stay healthy. A liveness probe acts after 30 seconds. */
function getHoldMs(fault: Change): number {
  if (fault.object.startsWith('CronJob/')) return 150_000;
  return fault.build ? 70_000 : 40_000;
}

async function describePods(installation: Installation): Promise<string[]> {
  const descriptions = installation.listPods().flatMap(({ metadata, status }) => {
    if (status?.containerStatuses === undefined)
      return [Promise.resolve(status?.conditions?.[0]?.message ?? 'Pending')];
    return status.containerStatuses
      .filter(({ ready, state }) => !ready && state?.terminated?.reason !== 'Completed')
      .map(async ({ name, state, lastState }) => {
        const reason = (lastState?.terminated ?? state?.terminated ?? state?.waiting)?.reason ?? 'not ready';
        const path = `/api/v1/namespaces/${metadata?.namespace}/pods/${metadata?.name}/log?tailLines=1&container=${name}`;
        // The last line of a running or killed process is arbitrary.
        const line = reason === 'Error' ? await installation.cluster.send('GET', path).catch(() => '') : '';
        return `${name} ${reason.replace('ErrImagePull', 'ImagePullBackOff')} ${line.trim().slice(0, 160)}`.trim();
      });
  });
  return Promise.all(descriptions);
}

async function describeEffect(installation: Installation, fault: Change): Promise<string> {
  const errors = [...installation.errors].map(([check, message]) => `${check}: ${message.slice(0, 120)}`);
  const symptoms = [...errors, ...(installation.samples.at(-1)?.stuck ?? []), ...(await describePods(installation))];
  const normalized = symptoms.map((text) => text.replace(/[\da-f-]{36}|\d+/g, '#').replace(/\s+/g, ' '));
  return `${fault.object}: ${[...new Set(normalized)].sort().join('; ')}`;
}

/**
 * Tries a candidate on a new installation.
 *
 * @throws Error if the application is not healthy before the candidate.
 */
export async function screenFault(installation: Installation, fault: Change): Promise<Screening> {
  try {
    await dryRunChange(installation, fault);
    await installation.release([]);
    if (!(await installation.waitUntilHealthy())) throw new Error(`${installation.application.name} did not start.`);
    await installation.release([fault]);
  } catch (error) {
    if (isRejection(error)) return { outcome: 'rejected' };
    throw error;
  }
  // Running pods keep their configuration and connections, unless the change itself replaces them.
  const mayBeLatent = !fault.path.includes('template') && !fault.object.startsWith('CronJob/');
  const first = await observe(installation, mayBeLatent ? 12_000 : getHoldMs(fault));
  const isLatent = mayBeLatent && first === 'harmless';
  if (isLatent) await installation.replacePods();
  const outcome = isLatent ? await observe(installation, getHoldMs(fault)) : first;
  if (outcome !== 'breaks') return { outcome };
  const failures = selectSamples(installation.samples, Date.now() - 30_000).filter(({ failed }) => failed.length > 0);
  return { outcome, isLatent, failsRequests: failures.length > 5, effect: await describeEffect(installation, fault) };
}
