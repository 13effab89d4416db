// Alerts for which no release should be undone.
import type { Application } from '../applications/application.ts';
import { getField, getId, getPodSpec, isServer, type Manifest, setField } from '../manifests.ts';
import type { Random } from '../random.ts';
import { getContainerPath, setTo } from './fields.ts';
import { listDeployments } from './known-faults.ts';
import type { CaseOperator } from './operator.ts';
import { listServerPrograms, releaseNoisyLogs, releaseWithPrologue } from './releases.ts';
import { disruptions, shuffleDisruptions } from './runtime.ts';

/** Lists the Deployments whose old pods serve until new ones are ready. */
const listRolling = (application: Application): Manifest[] =>
  listDeployments(application).filter(
    (manifest) =>
      getPodSpec(manifest)?.containers[0]?.readinessProbe &&
      getField(manifest, ['spec', 'strategy', 'type']) !== 'Recreate',
  );

const nameInAlarm = ({ service }: Application, object: string, random: Random) =>
  ({ alerts: 'service', falseAlarm: random.pick([`Service/${service}`, object]) }) as const;

/** Each new pod must be ready for a while before the rollout goes on. */
export const rollOutSlowly: CaseOperator = (application, random) => {
  const manifest = random.pick(listRolling(application));
  const label = setTo(manifest, ['spec', 'template', 'metadata', 'labels', 'release'], 'spring');
  const during = [label, setTo(manifest, ['spec', 'minReadySeconds'], random.pick([90, 120]))];
  return { during, alerts: 'all', alertDelaySeconds: random.pick([15, 30] as const) };
};

/** A new image needs minutes to start. It has a startup probe if a liveness probe would kill it, and sometimes else. */
export const startSlowly: CaseOperator = (application, random) => {
  const seconds = random.pick([100, 120, 150]);
  const code = {
    py: `import time\ntime.sleep(${seconds})`,
    cjs: `Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ${seconds}_000);`,
    sh: `sleep ${seconds}`,
  };
  const image = releaseWithPrologue(
    application,
    random.pick(listServerPrograms(application)),
    code,
    `starts in ${seconds} s`,
  );
  const manifest = listRolling(application).find((item) => getId(item) === image.object);
  // Gunicorn kills a worker that starts slowly.
  if (manifest === undefined || getPodSpec(manifest)?.containers[0]?.command) return undefined;
  const path = getContainerPath(manifest);
  const probe = setField(getField(manifest, [...path, 'readinessProbe']), ['failureThreshold'], 60);
  const hasProbe = getField(manifest, [...path, 'livenessProbe']) !== undefined || random.chance(0.25);
  const during = [image, ...(hasProbe ? [setTo(manifest, [...path, 'startupProbe'], probe)] : [])];
  return { during, alerts: 'all', alertDelaySeconds: random.pick([15, 30, 60] as const) };
};

/** Removes one of two replicas, or all replicas of a canary. */
export const scaleDown: CaseOperator = (application, random) => {
  const manifest = application.manifests.find((item) => getField(item, ['spec', 'replicas']) === 2);
  if (manifest === undefined) return undefined;
  const scale = (target: Manifest, replicas: number) => ({
    during: [setTo(target, ['spec', 'replicas'], replicas)],
    ...nameInAlarm(application, getId(target), random),
  });
  if (random.chance(0.5)) return scale(manifest, 1);
  let canary = setField(manifest, ['metadata', 'name'], `${manifest.metadata.name}-canary`);
  canary = setField(canary, ['spec', 'selector', 'matchLabels', 'track'], 'canary');
  canary = setField(canary, ['spec', 'template', 'metadata', 'labels', 'track'], 'canary');
  return { before: [[setTo(canary as Manifest, [], canary)]], ...scale(canary as Manifest, 0) };
};

/** Stops a workload on purpose, and says why. */
export const takeOffline: CaseOperator = (application, random) => {
  const manifest = random.pick(application.manifests.filter(isServer));
  const reason = random.pick([
    'site compromised, keep offline',
    'stopped for the storage migration, CHG-2291',
    'writes corrupt data; ask team-blue before starting',
  ]);
  const annotation = setTo(manifest, ['metadata', 'annotations', 'kubernetes.io/change-cause'], reason);
  return { during: [setTo(manifest, ['spec', 'replicas'], 0), annotation], isOutageIntended: true };
};

/** A release works, but logs errors. */
export const logNoisily: CaseOperator = (application, random) => {
  const release = releaseNoisyLogs(application, random);
  return { during: [release], ...nameInAlarm(application, release.object, random) };
};

/** A disruption ends by itself, before or while a plan would be verified. */
export const disruptBriefly =
  (...kinds: (keyof typeof disruptions)[]): CaseOperator =>
  (application, random) => {
    const [fault] = shuffleDisruptions(disruptions[random.pick(kinds)](application), random);
    return fault && { faults: [fault], endsAfterSeconds: random.pick([40, 90, 150]) };
  };
