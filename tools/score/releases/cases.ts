// Draws releases from a seed.
import { createRandom, type Random } from '../faults/random.ts';

/** The variables of service.go. */
export interface Behavior {
  ERROR_SHARE?: number;
  FAILING_ROUTE?: string;
  DELAY_SECONDS?: number;
  START_SECONDS?: number;
  CRASH_SECONDS?: number;
}

/** One release of one service, in a namespace of its own. */
export interface Case {
  /** Also the name of the namespace. */
  id: string;
  kind: string;
  isFaulty: boolean;
  requestsPerSecond: number;
  /** Where the variables are. A changed ConfigMap is rolled out by a checksum in the pod template, as charts do it. */
  delivery: 'template' | 'config-map';
  before: Behavior;
  /** What the release changes besides the version. */
  change: Behavior;
  /** If set, an unrelated service in the namespace fails from this many seconds after the release. It can be negative. */
  otherFailsAfterSeconds?: number;
}

type Draw = (random: Random) => Partial<Pick<Case, 'before' | 'change' | 'otherFailsAfterSeconds'>>;

const faultyKinds: Record<string, Draw> = {
  errors: ({ pick }) => ({
    before: { ERROR_SHARE: pick([0, 0, 0.002, 0.02]) },
    change: { ERROR_SHARE: pick([0.1, 0.2, 0.5, 1]) },
  }),
  route: ({ pick }) => ({ change: { FAILING_ROUTE: pick(['/cart', '/checkout']) } }),
  latency: ({ pick }) => ({ change: { DELAY_SECONDS: pick([1.5, 2, 3]) } }),
  crash: ({ pick }) => ({ change: { CRASH_SECONDS: pick([0, 10, 30]) } }),
};

const harmlessKinds: Record<string, Draw> = {
  plain: () => ({}),
  noise: ({ pick }) => ({
    before: { ERROR_SHARE: pick([0.002, 0.005]), DELAY_SECONDS: pick([0.05, 0.2]) },
    change: { DELAY_SECONDS: pick([0.05, 0.25]), START_SECONDS: pick([0, 5, 15]) },
  }),
  'steady-errors': ({ pick }) => ({
    before: pick<Behavior>([{ ERROR_SHARE: 0.02 }, { ERROR_SHARE: 0.05 }, { FAILING_ROUTE: '/checkout' }]),
  }),
  'other-service': ({ pick }) => ({ otherFailsAfterSeconds: pick([-60, 0, 20]) }),
};

/** Returns the cases of a seed. The kinds take turns, so that a small count has each of them. */
export function generateCases(seed: string, count: number, faultyShare: number): Case[] {
  const faultyCount = Math.round(count * faultyShare);
  const order = createRandom(seed);
  const listKinds = (kinds: Record<string, Draw>, length: number, isFaulty: boolean) => {
    const entries = order.shuffle(Object.entries(kinds));
    return Array.from({ length }, (_, index) => ({ entry: entries[index % entries.length], isFaulty }));
  };
  const all = [...listKinds(faultyKinds, faultyCount, true), ...listKinds(harmlessKinds, count - faultyCount, false)];
  return order.shuffle(all).map(({ entry, isFaulty }, index) => {
    const [kind, draw] = entry as [string, Draw];
    const id = `release-${String(index + 1).padStart(3, '0')}`;
    const random = createRandom(`${seed} ${id}`);
    return {
      id,
      kind,
      isFaulty,
      requestsPerSecond: random.pick([1, 2, 2, 5]),
      delivery: random.pick<Case['delivery']>(['template', 'template', 'config-map']),
      before: {},
      change: {},
      ...draw(random),
    };
  });
}
