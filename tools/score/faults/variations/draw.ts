// Draws the varied cases. See README.md.
import { type Application, readSource } from '../applications/application.ts';
import { applications } from '../applications/registry.ts';
import type { Case, Fault } from '../case.ts';
import { type Change, hashJson } from '../change.ts';
import { setTo } from '../operators/fields.ts';
import { listRoutineChanges } from '../operators/harmless.ts';
import { buildRelease } from '../operators/releases.ts';
import { disruptions, type ListDisruptions } from '../operators/runtime.ts';
import { createRandom, type Random } from '../random.ts';
import { buildIngress, listIngressFaults } from './ingress.ts';
import { applyLogging, canLog, listProxySilencers, loggingStyles } from './logging.ts';
import { exporterChanges, heartbeat, malformedJob, queueDisruptions } from './queue.ts';

/** The families that have varied cases. */
export const variedFamilies = ['one-change', 'no-change'] as const;
type VariedFamily = (typeof variedFamilies)[number];

type Variation = 'ingress' | 'queue' | 'stack-traces' | 'quiet';

/** A fault, the variation whose turn it is, and how many turns that has had before. */
type Draw = Candidate & { variation: Variation; round: number };

interface Candidate {
  application: Application;
  operator: string;
  fault: Fault;
}

const listDisruptions = (kinds: Record<string, ListDisruptions>): Candidate[] =>
  applications.flatMap((application) =>
    Object.entries(kinds).flatMap(([operator, list]) =>
      list(application).map(({ truth: _, ...fault }) => ({ application, operator, fault })),
    ),
  );

/** Lists the variations that take turns in a family, each with the faults that suit it. */
function listTurns(family: VariedFamily): [Variation, Candidate[]][] {
  if (family === 'one-change') {
    const faults = applications.flatMap((application) =>
      listIngressFaults(application).map((fault) => ({ application, operator: 'break-ingress', fault })),
    );
    return [['ingress', faults]];
  }
  const { backlog: _, ...kinds } = disruptions;
  const { queued = [], others = [] } = Object.groupBy(listDisruptions(kinds), ({ operator, fault }) =>
    fault.object === 'Deployment/worker' && ['load', 'hang'].includes(operator) ? 'queued' : 'others',
  );
  // A program that is saturated, hung or unreachable has no exception to log.
  const raising = others.filter(({ operator }) => !['load', 'hang', 'drop-traffic'].includes(operator));
  return [
    ['ingress', others],
    ['queue', [...listDisruptions(queueDisruptions), ...queued]],
    ['stack-traces', raising.filter(({ application }) => canLog(application, 'stack-traces'))],
    ['quiet', others.filter(({ application }) => canLog(application, 'quiet'))],
  ];
}

/** Draws the faults up to a position. Each is the least used fault, then operator, then application. */
function drawFault(seed: string, family: VariedFamily, position: number): Draw {
  const random = createRandom(`${seed} varied ${family}`);
  const turns = listTurns(family).map(([variation, candidates]) =>
    random.shuffle(candidates).map((candidate) => {
      const { application, operator, fault } = candidate;
      return { ...candidate, variation, keys: [hashJson([application.name, fault]), operator, application.name] };
    }),
  );
  const uses = new Map<string, number>();
  const countUses = ({ keys }: { keys: string[] }) => keys.reduce((sum, key) => sum * 1000 + (uses.get(key) ?? 0), 0);
  for (let index = 0; ; index++) {
    const drawn = (turns[index % turns.length] ?? []).reduce((a, b) => (countUses(b) < countUses(a) ? b : a));
    if (index === position) return { ...drawn, round: Math.floor(index / turns.length) };
    for (const key of drawn.keys) uses.set(key, (uses.get(key) ?? 0) + 1);
  }
}

/** Besides its own variation, a case sometimes has an Ingress or a logging style. */
function drawTraits({ application, operator, variation, round }: Draw, random: Random) {
  const styles = loggingStyles.filter(({ style }) => canLog(application, style));
  const own = styles.filter(({ style }) => style === variation);
  const [logging] = random.shuffle(own.length > 0 || random.chance(0.7) ? own : styles);
  const queueAlert = round % 2 === 0 ? 'alone' : 'with-others';
  // Traefik has no series for a route that it could not build.
  const ingressAlert = operator === 'break-ingress' || round % 2 === 1 ? 'probe' : 'traefik';
  const hasIngress = variation === 'ingress' || (variation !== 'queue' && random.chance(0.3));
  return {
    ...(logging && { logging }),
    ...(variation === 'queue' && { queueAlert }),
    ...(hasIngress && { ingressAlert }),
  } satisfies Partial<Case>;
}

/** Draws what defines a varied case, and lists the harmless changes that keep its variations. */
export function drawVariedCase(seed: string, family: VariedFamily, position: number) {
  const drawn = drawFault(seed, family, position);
  const { application, operator, fault } = drawn;
  const traits = drawTraits(drawn, createRandom(`${seed} varied ${family} ${position}`));
  const { logging, queueAlert, ingressAlert } = traits;

  function rewrite(file: string, original: string): string {
    const source = logging ? applyLogging(logging, file, original) : original;
    return fault.summary === malformedJob.summary && file === 'media/worker.py' ? heartbeat + source : source;
  }
  function rewriteRelease(change: Change): Change {
    const program = application.programs.find(({ file }) => file === change.build?.file);
    if (program === undefined || change.build === undefined) return change;
    const release = buildRelease(application, program, rewrite(program.file, change.build.source), '');
    return { ...release, summary: change.summary };
  }
  const images = application.programs.flatMap((program) => {
    const original = readSource(program.file);
    const source = rewrite(program.file, original);
    return source === original ? [] : buildRelease(application, program, source, 'the first version');
  });
  const ingress = buildIngress(application);
  const setup = [
    ...images,
    ...(logging?.style === 'quiet' ? listProxySilencers(application) : []),
    ...(queueAlert ? exporterChanges : []),
    ...(ingressAlert ? [setTo(ingress, [], ingress)] : []),
  ];
  const timing = family === 'one-change' ? 'alone' : 'no-change';
  return {
    application,
    draft: { family, operator, faults: [fault], timing, setup, ...traits } satisfies Partial<Case>,
    harmless: listRoutineChanges(application).map(rewriteRelease),
  };
}
