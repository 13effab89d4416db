// Runs a responder in a world, on a virtual clock.

import { join } from 'node:path';
import { readLayerConfig } from '../../../src/adapters/filesystem/default-config.ts';
import type { verifierPorts } from '../../../src/contracts/deployment/wiring.ts';
import type { Incident } from '../../../src/contracts/incidents/incident.ts';
import type { Proposal } from '../../../src/contracts/remediation/remediation.ts';
import type { Assessment } from '../../../src/contracts/remediation/verification.ts';
import type { Ports } from '../../../src/core/platform/ports/ports.ts';
import { keys } from '../../../src/core/platform/store/keys.ts';
import { createItem, schemas, updateItem } from '../../../src/core/platform/store/schemas.ts';
import { createSettingsReader } from '../../../src/core/platform/store/settings.ts';
import { createModelStore } from '../port-contracts/store/model.ts';
import { createAws } from './aws.ts';
import { createCluster } from './cluster.ts';
import { buildIncident } from './incident.ts';
import { createPrometheus } from './prometheus.ts';
import { getClockError, refuse, type Scene, toWorldInstant } from './sources.ts';
import { answerRequests, getResolveTime } from './truth.ts';
import { isDuring, type World } from './world.ts';

type WorldPorts = Pick<Ports, (typeof verifierPorts)[number]>;

/** What a responder says and does after one check. */
export interface Answer {
  verdict: Assessment['verdict'];
  action: 'wait' | 'keep' | 'ask' | 'roll_back';
  message: string;
  /** The time until the next check, or undefined if measuring has ended. */
  waitSeconds: number | undefined;
  /** What the responder has stored. It is only shown to a reader. */
  record?: unknown;
}

/** An answer with its true time. */
export type TimedAnswer = Answer & { at: number };

/** The code under test. It is called just before the fix, and returns the function that makes each later check. */
export interface Responder {
  (ports: WorldPorts, incident: Incident, proposal: Proposal): Promise<() => Promise<Answer>>;
  /** Called every 15 seconds while the plan waits for its approval. */
  whileWaiting?(ports: WorldPorts, proposal: Proposal): Promise<unknown>;
}

const jobSeconds = 15;

const settings = createSettingsReader(
  createModelStore(),
  readLayerConfig(join(import.meta.dirname, '../../../layers/default-config')),
);

function createPorts(scene: Scene): WorldPorts {
  const { platform, metrics } = scene.world;
  const cluster = createCluster(scene);
  const sources = platform === 'kubernetes' && metrics ? [createPrometheus(scene)] : [];
  const unused = new Proxy({}, { get: () => refuse });
  return {
    store: createModelStore(),
    settings,
    clock: { now: () => toWorldInstant(scene.now + getClockError(scene)) },
    clusters: { open: async () => cluster },
    evidence: { open: async () => sources },
    aws: createAws(scene),
    prober: {
      ...(unused as Ports['prober']),
      sendRequests: async (_address, count) => answerRequests(scene.world, scene.now, count),
    },
    connectors: unused as Ports['connectors'],
  };
}

/**
 * Applies the fix of a world, and lets a responder check it whenever it asks to. No human ever answers.
 *
 * @param isOver - Ends the run before the responder does.
 */
export async function runWorld(
  world: World,
  responder: Responder,
  isOver: (answer: TimedAnswer) => boolean,
): Promise<TimedAnswer[]> {
  const scene = { world, now: 0 };
  const ports = createPorts(scene);
  const { incident, proposal, alert } = buildIncident(world);
  const stored = { key: keys.alert(incident.tenant, incident.id, alert.id), rev: 1, value: alert };
  await ports.store.write([createItem(schemas.alert, stored.key, alert)]);
  for (scene.now = -world.approvalSeconds; scene.now < 0; scene.now += jobSeconds)
    await responder.whileWaiting?.(ports, proposal);
  scene.now = 0;
  const check = await responder(ports, incident, proposal);
  const answers: TimedAnswer[] = [];
  const resolveTime = getResolveTime(world);
  for (let waitSeconds: number | undefined = 1; waitSeconds !== undefined;) {
    scene.now += Math.max(1, Math.ceil(waitSeconds));
    if (world.downtime && isDuring(world.downtime, scene.now)) scene.now = world.downtime.to;
    if (scene.now >= resolveTime && !incident.resolvedAlerts) {
      incident.resolvedAlerts = 1;
      const resolvedAt = toWorldInstant(resolveTime + getClockError({ world, now: resolveTime }));
      await ports.store.write([updateItem(schemas.alert, stored, { ...alert, resolvedAt })]);
    }
    const answer = { ...(await check()), at: scene.now };
    answers.push(answer);
    waitSeconds = isOver(answer) ? undefined : answer.waitSeconds;
  }
  return answers;
}
