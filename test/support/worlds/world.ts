// Generates worlds in which a fix is verified. All times are in seconds after the fix was applied.

import { createSeededRandom, type Random } from '../random.ts';

/** A period that includes `from` and excludes `to`. */
export interface Span {
  from: number;
  to: number;
}

/** What is wrong with the service `cart`. Its caller `web` fails with it, and `search` is a bystander. */
export type Fault = Span & {
  symptom: 'requests' | 'crashes';
  /** The chance that a request fails while the fault is active. */
  share: number;
} & (
    | { pattern: 'steady' }
    /** `web` has a second fault, which no fix of `cart` ends. */
    | { pattern: 'double' }
    /** Its bursts and pauses have random lengths. */
    | { pattern: 'bursts'; bursts: Span[] }
    | { pattern: 'intermittent'; activeSeconds: number; pauseSeconds: number; phaseSeconds: number }
  );

/** What the plan does to `cart`. */
export interface Fix {
  effect: 'right' | 'partial' | 'useless' | 'breaks-requests' | 'crashes';
  isRestore: boolean;
  strategy: 'RollingUpdate' | 'Recreate';
  /** When the new revision serves, or crashes for the first time. */
  readyAt: number;
}

/** A period in which a source is useless. One that is `empty` answers without any data of that period. */
export interface Outage extends Span {
  source: 'metrics' | 'logs' | 'api';
  mode: 'timeout' | 'empty' | 'nonsense';
}

/** The requests a minute in each class of traffic. Traffic that `stops` does so when the fix is applied. */
export const requestsPerMinute = { busy: 240, much: 60, little: 6, stops: 60, none: 0 };
export type Traffic = keyof typeof requestsPerMinute;

/** Everything that happens around one fix. */
export interface World {
  platform: 'kubernetes' | 'lambda' | 'ecs';
  fault: Fault;
  fix: Fix;
  traffic: Traffic;
  /** The share of the requests that have always failed. */
  usualShare: number;
  hasAccessLogs: boolean;
  /** Set if an owner has configured an address of `web`. Mendgate's requests fail as those of users do. */
  hasAddress: boolean;
  /** For how long the plan waits for its approval. */
  approvalSeconds: number;
  metrics: { lagSeconds: number } | undefined;
  alert: { watches: 'requests' | 'pods'; lagSeconds: number } | undefined;
  outage: Outage | undefined;
  /** A period in which every request to every service fails, for a reason that has nothing to do with the fix. */
  burst: Span | undefined;
  /** A period in which Mendgate does not run. */
  downtime: Span | undefined;
  /** A period in which the clock of Mendgate is wrong. It jumps at both ends. */
  clockError: (Span & { seconds: number }) | undefined;
  /** How far into a minute of CloudWatch the fix is applied. */
  secondOfMinute: number;
  /** Decides which requests fail. */
  seed: number;
}

/** The end of a period that does not end. */
export const never = Number.POSITIVE_INFINITY;

/** Whether a period exists and includes a time. */
export const isDuring = (span: Span | undefined, time: number): boolean =>
  span !== undefined && span.from <= time && time < span.to;

/** Generates one world of a seed. It does not depend on the other worlds of that seed. */
export function generateWorld(seed: number, index: number): World {
  const random = createSeededRandom(createSeededRandom(seed).below(2 ** 32) + index);
  const platform = random.pick(['kubernetes', 'kubernetes', 'kubernetes', 'lambda', 'ecs'] as const);
  const isCluster = platform === 'kubernetes';
  const fault = generateFault(random, platform);
  // Each class of traffic gets equally many worlds.
  const classes = Object.keys(requestsPerMinute) as Traffic[];
  const traffic = classes[index % classes.length] ?? 'much';
  const hasCrashes = fault.symptom === 'crashes';
  const hasAccessLogs = isCluster && random.chance(0.7);
  const hasMetrics = !isCluster || random.chance(0.7);
  const watches = traffic === 'none' || random.chance(hasCrashes ? 0.7 : 0.4) ? 'pods' : 'requests';
  const sources: Outage['source'][] = ['api'];
  if (hasMetrics) sources.push('metrics', 'metrics');
  if (hasAccessLogs) sources.push('logs');
  return {
    platform,
    fault,
    fix: generateFix(random, platform, fault),
    traffic,
    usualShare: random.pick([0, 0, 0.01]),
    hasAccessLogs,
    metrics: hasMetrics ? { lagSeconds: random.pick(isCluster ? [0, 0, 15, 45] : [0, 60, 120]) } : undefined,
    alert: random.chance(0.5) ? { watches, lagSeconds: random.pick([15, 60, 240]) } : undefined,
    outage: random.chance(0.25) ? generateOutage(random, random.pick(sources)) : undefined,
    burst: random.chance(0.2) ? generateSpan(random, [15, 30, 30, 120]) : undefined,
    downtime: random.chance(0.08) ? generateSpan(random, [45, 200, 900]) : undefined,
    clockError: random.chance(0.06)
      ? { ...generateSpan(random, [60, 200]), seconds: random.pick([-300, 90, 3600]) }
      : undefined,
    secondOfMinute: random.below(60),
    seed: random.below(2 ** 32),
    hasAddress: random.chance(0.25),
    approvalSeconds: random.pick([0, 60, 180]),
  };
}

function generateBursts(random: Random, start: number): Span[] {
  const drawSeconds = (mean: number) => -mean * Math.log(1 - random.next());
  const bursts: Span[] = [];
  for (let from = start; from < 2 * 3600;) {
    const to = from + drawSeconds(20);
    bursts.push({ from, to });
    from = to + drawSeconds(40);
  }
  return bursts;
}

function generateSpan(random: Random, lengths: readonly number[]): Span {
  const from = 1 + random.below(80);
  return { from, to: from + random.pick(lengths) };
}

function generateFault(random: Random, platform: World['platform']): Fault {
  const pattern = random.pick(['steady', 'steady', 'steady', 'bursts', 'bursts', 'intermittent', 'double'] as const);
  const mayCrash = platform === 'kubernetes' || (platform === 'ecs' && pattern !== 'intermittent');
  const symptom = mayCrash && pattern !== 'bursts' && random.chance(0.3) ? 'crashes' : 'requests';
  const share =
    symptom === 'crashes' ? 1 : random.pick(pattern === 'steady' ? [0.05, 0.1, 0.3, 0.5, 1] : [0.3, 0.6, 1]);
  const fault = { symptom, share, from: -240 - random.below(600), to: never } as const;
  if (pattern === 'bursts') return { ...fault, pattern, bursts: generateBursts(random, fault.from) };
  if (pattern !== 'intermittent') return { ...fault, pattern };
  const [activeSeconds, pauseSeconds] = [random.pick([20, 40]), random.pick([25, 50, 100, 170])];
  return { ...fault, pattern, activeSeconds, pauseSeconds, phaseSeconds: random.below(activeSeconds + pauseSeconds) };
}

function generateFix(random: Random, platform: World['platform'], fault: Fault): Fix {
  const effects: Fix['effect'][] = ['right', 'right', 'right', 'partial', 'useless', 'useless', 'useless', 'useless'];
  // A fix can do clear harm only if much of the service still works.
  if (fault.share <= 0.5 || (fault.pattern === 'intermittent' && fault.symptom === 'crashes'))
    effects.push('breaks-requests', platform === 'lambda' ? 'breaks-requests' : 'crashes');
  return {
    effect: random.pick(effects),
    isRestore: random.chance(0.5),
    strategy: platform === 'kubernetes' && random.chance(0.4) ? 'Recreate' : 'RollingUpdate',
    readyAt: platform === 'lambda' ? 2 : random.pick([4, 12, 25, 70]) + random.below(5),
  };
}

function generateOutage(random: Random, source: Outage['source']): Outage {
  const span = generateSpan(random, [30, 180, 180, never]);
  return {
    source,
    mode: source === 'metrics' ? random.pick(['timeout', 'timeout', 'empty', 'nonsense']) : 'timeout',
    // No plan runs while the API is down, but any other source can fail before the first measurement.
    from: source !== 'api' && random.chance(0.5) ? -10 : span.from,
    to: span.to,
  };
}
