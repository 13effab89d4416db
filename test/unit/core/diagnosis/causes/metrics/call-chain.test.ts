import { describe, expect, test } from 'vitest';
import type { ClusterStateRecord } from '../../../../../../src/contracts/diagnosis/cluster-state.ts';
import type { MetricSeries } from '../../../../../../src/contracts/diagnosis/signals.ts';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { diagnose } from '../../../../../../src/core/diagnosis/diagnose.ts';
import { ago, crashLoopStatus, running } from '../../../../../support/builders/objects.ts';
import { showFirstScreen } from '../../../../../support/first-screen.ts';
import {
  type AppOptions,
  buildApps,
  metricPair,
  stateWithTelemetry,
  stepSeries,
  timeSeries,
  tracedCalls,
} from '../../../evidence/metrics/fixtures.ts';

const latency = 'request_latency_p90_milliseconds';
const chain = tracedCalls(['front', 'web'], ['web', 'cart'], ['cart', 'db'], ['web', 'search']);
const shop = (overrides: Partial<Record<string, Partial<AppOptions>>> = {}) =>
  buildApps(...['front', 'web', 'cart', 'db', 'search'].map((name) => ({ name, ...overrides[name] })));
/** Raises the latency of the given services from 20 ms to 900 ms. */
const slow = (...services: string[]): MetricSeries[] =>
  services.flatMap((service) => metricPair(latency, { service }, 20, 900));
const steadyCpu = ['front', 'web', 'cart', 'db', 'search'].map((name) =>
  timeSeries('cpu_cores', { workload: name }, Array(20).fill(0.2)),
);
const latencyIncrease = (service: string) => stepSeries(latency, { service }, 20, 900);

const summarize = (record: ClusterStateRecord) => {
  const { findings, evidenceGaps } = diagnose(record, { namespace: 'shop' });
  return {
    found: findings.map(({ object, cause }) => `${object.kind} ${object.name}: ${cause.id}`),
    affected: findings.map((item) => item.affected.map(({ name }) => name).join(' ')),
    gaps: evidenceGaps.map((item) => item.source),
  };
};

const unhealthy: [string, ClusterStateRecord, string, string][] = [
  [
    'reports the deepest slow workload',
    stateWithTelemetry(shop(), { metrics: [...slow('front', 'web', 'cart'), ...steadyCpu], calls: chain }),
    'Deployment cart: workload.network-degraded',
    'front web',
  ],
  [
    'uses time series and dependencies from environment variables',
    stateWithTelemetry(shop({ front: { calls: ['web'] }, web: { calls: ['cart'] }, cart: { calls: ['db'] } }), {
      metrics: [
        latencyIncrease('front'),
        latencyIncrease('web'),
        latencyIncrease('cart'),
        stepSeries(latency, { service: 'db' }, 5, 5),
      ],
    }),
    'Deployment cart: workload.network-degraded',
    'front web',
  ],
  ...[5, 50].map((minutes): (typeof unhealthy)[number] => [
    `detects a slowdown in the last ${minutes} minutes of an hour`,
    stateWithTelemetry(shop(), {
      metrics: ['front', 'web', 'cart'].map((service) => stepSeries(latency, { service }, 20, 900, minutes)),
      calls: chain,
    }),
    'Deployment cart: workload.network-degraded',
    'front web',
  ]),
  [
    'reports a leaf with packet loss but no latency increase',
    stateWithTelemetry(shop(), {
      metrics: [
        ...slow('front', 'web', 'cart'),
        ...metricPair('network_retransmissions_per_second', { pod: 'db-x-a', workload: 'db' }, 0.1, 12),
      ],
      calls: chain,
    }),
    'Deployment db: workload.network-degraded',
    'cart front web',
  ],
  [
    'detects CPU throttling',
    stateWithTelemetry(shop(), {
      metrics: [
        latencyIncrease('front'),
        latencyIncrease('web'),
        latencyIncrease('cart'),
        stepSeries('cpu_throttled_percent', { workload: 'cart' }, 2, 70),
      ],
      calls: chain,
    }),
    'Deployment cart: workload.cpu-throttled',
    'front web',
  ],
  [
    'detects a runaway process',
    stateWithTelemetry(shop(), {
      metrics: [
        latencyIncrease('web'),
        latencyIncrease('cart'),
        stepSeries('cpu_cores', { workload: 'cart' }, 0.1, 1.9),
      ],
      calls: chain,
    }),
    'Deployment cart: workload.cpu-saturated',
    'web',
  ],
  [
    'reports the workload with the most retransmissions',
    stateWithTelemetry(shop(), {
      metrics: [
        ...slow('front', 'web', 'cart'),
        ...[
          ['web', 9],
          ['cart', 40],
          ['db', 14],
        ].flatMap(([workload, now]) =>
          metricPair('network_retransmissions_per_second', { workload: `${workload}` }, 0.1, Number(now)),
        ),
      ],
      calls: chain,
    }),
    'Deployment cart: workload.network-degraded',
    'front web',
  ],
  [
    'ignores a general drop in the packet rate',
    stateWithTelemetry(shop(), {
      metrics: [
        ...slow('front', 'web', 'cart'),
        ...['front', 'web', 'cart', 'db'].flatMap((workload) =>
          metricPair('network_packets_per_second', { workload, direction: 'receive' }, 900, 80),
        ),
      ],
      calls: chain,
    }),
    'Deployment cart: workload.network-degraded',
    'front web',
  ],
  [
    'detects client latency far above server latency',
    stateWithTelemetry(shop(), {
      metrics: [...slow('front', 'web'), ...metricPair(latency, { service: 'cart' }, 8, 9)],
      calls: chain.map((call) => ({
        ...call,
        p90Milliseconds: call.to === 'cart' ? 880 : call.to === 'web' ? 900 : 6,
      })),
    }),
    'Deployment cart: workload.network-degraded',
    'front web',
  ],
  [
    'ignores minor latency variation in other workloads',
    stateWithTelemetry(shop(), {
      metrics: [
        ...slow('front', 'web', 'cart'),
        ...['db', 'search'].flatMap((service) => metricPair(latency, { service }, 20, 44)),
      ],
      calls: chain,
    }),
    'Deployment cart: workload.network-degraded',
    'front web',
  ],
  [
    'detects an exhausted connection pool',
    stateWithTelemetry(shop(), {
      metrics: [
        latencyIncrease('web'),
        latencyIncrease('cart'),
        ...metricPair('connections_waiting', { workload: 'cart' }, 0, 30),
      ],
      calls: chain,
    }),
    'Deployment cart: workload.connections-exhausted',
    'web',
  ],
  [
    'reports a normally slow callee that adds the same delay as its caller',
    stateWithTelemetry(shop(), {
      metrics: [
        ...metricPair(latency, { service: 'web' }, 12, 72),
        ...metricPair(latency, { service: 'cart' }, 80, 145),
        ...metricPair(latency, { service: 'db' }, 5, 6),
      ],
      calls: chain,
    }),
    'Deployment cart: workload.network-degraded',
    'web',
  ],
  [
    'detects database connection exhaustion without a baseline',
    stateWithTelemetry(shop(), {
      metrics: [
        ...slow('web', 'cart'),
        { name: 'connections_used_percent', labels: { namespace: 'shop', workload: 'db' }, value: 100 },
      ],
      calls: chain,
    }),
    'Deployment db: workload.connections-exhausted',
    'cart web',
  ],
  [
    'reports the unmonitored dependency shared by two slow workloads',
    stateWithTelemetry(shop(), {
      metrics: slow('web', 'cart', 'search'),
      calls: [...chain, ...tracedCalls(['search', 'db'])],
    }),
    'Deployment db: workload.network-degraded',
    'cart search web',
  ],
  [
    'detects failed calls from traces alone',
    stateWithTelemetry(shop(), {
      calls: chain.map((call) => ({ ...call, errorPercent: call.to === 'cart' ? 45 : 0 })),
    }),
    'Deployment cart: workload.failure-starts-here',
    '',
  ],
  [
    'detects errors from log error counts alone',
    stateWithTelemetry(shop(), {
      metrics: ['front', 'web', 'cart'].flatMap((service) => metricPair('log_error_lines', { service }, 2, 900)),
      calls: chain,
    }),
    'Deployment cart: workload.failure-starts-here',
    'front web',
  ],
  [
    'does not blame a release for latency that is not known to have begun with it',
    stateWithTelemetry(shop({ cart: { released: 1300 } }), {
      metrics: [latencyIncrease('web'), latencyIncrease('cart')],
      calls: chain,
    }),
    'Deployment cart: workload.network-degraded',
    'web',
  ],
  [
    'reports request errors with no other symptom',
    stateWithTelemetry(shop(), {
      metrics: [
        ...metricPair('request_success_percent', { service: 'web' }, 99.9, 80),
        ...metricPair('request_success_percent', { service: 'cart' }, 99.9, 71),
      ],
      calls: chain,
    }),
    'Deployment cart: workload.failure-starts-here',
    'web',
  ],
  [
    'detects database packet loss behind an unmonitored pooler',
    stateWithTelemetry(shop(), {
      metrics: [...slow('front', 'web'), ...metricPair('network_errors_per_second', { workload: 'db' }, 0, 37)],
      calls: tracedCalls(['front', 'web'], ['web', 'cart'], ['cart', 'db']),
    }),
    'Deployment db: workload.network-degraded',
    'front web',
  ],
  [
    "reports an unmonitored callee that is slower than its caller's baseline",
    stateWithTelemetry(shop(), {
      metrics: slow('front', 'web'),
      calls: [
        ...tracedCalls(['front', 'web']),
        { from: 'web', to: 'cart', namespace: 'shop', p90Milliseconds: 880 },
        { from: 'cart', to: 'db', namespace: 'shop', p90Milliseconds: 860 },
      ],
    }),
    'Deployment db: workload.network-degraded',
    'cart front web',
  ],
  [
    'reports a release that overloads its database',
    stateWithTelemetry(shop({ cart: { released: 1300 } }), {
      metrics: [
        latencyIncrease('web'),
        latencyIncrease('cart'),
        ...metricPair('connections_waiting', { workload: 'cart' }, 0, 6),
        stepSeries('cpu_cores', { workload: 'db' }, 0.1, 0.9),
      ],
      calls: chain,
    }),
    'Deployment cart: workload.connections-exhausted',
    'web',
  ],
];
test.each(unhealthy)('%s', (_, record, found, affected) => {
  const result = summarize(record);
  expect(result.found).toEqual([found]);
  expect(result.affected[0]).toBe(affected);
  expect(result.gaps).toEqual([]);
});

describe('degradation explained by cluster objects', () => {
  const metrics = slow('front', 'web', 'cart');
  test('reports a missing Service', () => {
    const objects = shop({ front: { calls: ['web'] }, web: { calls: ['cart'] } });
    const remaining = objects.filter((item) => item.kind !== 'Service' || item.metadata.name !== 'cart');
    expect(summarize(stateWithTelemetry(remaining, { metrics })).found).toEqual(['Service cart: service.missing']);
  });
  test('reports a traced dependency that is scaled to zero', () => {
    const scaledDown = shop().flatMap((item) => {
      if (item.metadata.labels?.app === 'db') return [];
      const isDb = item.kind === 'Deployment' && item.metadata.name === 'db';
      return isDb ? { ...item, spec: { ...(item.spec as object), replicas: 0 } } : item;
    });
    const result = summarize(stateWithTelemetry(scaledDown, { metrics, calls: chain }));
    expect(result.found).toEqual(['Deployment db: workload.scaled-to-zero']);
  });
  test('reports a dependency whose Service selects no pods', () => {
    const wrongSelector = shop().map((item) =>
      item.kind === 'Service' && item.metadata.name === 'db'
        ? { ...item, spec: { ...(item.spec as object), selector: { app: 'bd' } } }
        : item,
    );
    const failing = metricPair('request_success_percent', { service: 'cart' }, 99.9, 70);
    expect(summarize(stateWithTelemetry(wrongSelector, { metrics: failing, calls: chain })).found).toEqual([
      'Service db: service.selector-matches-nothing',
    ]);
  });
  test('reports an unhealthy dependency even if its cause is unknown', () => {
    const unhealthy = shop({ cart: { statuses: [running('app', { ready: false })] } });
    const result = summarize(stateWithTelemetry(unhealthy, { metrics: slow('front', 'web'), calls: chain }));
    expect(result.found).toEqual(['Deployment cart: workload.cause-unknown']);
    expect(result.gaps).toEqual([]);
  });
});

describe('lost traffic', () => {
  const noTraffic = (...services: string[]) =>
    services.flatMap((service) => metricPair('request_latency_absent', { service }, 0, 1));
  test('reports the unhealthy caller', () => {
    const objects = shop({
      front: { limits: { memory: '64Mi' }, statuses: [crashLoopStatus('app', 137, 'OOMKilled')] },
    });
    const result = summarize(stateWithTelemetry(objects, { metrics: noTraffic('web', 'cart', 'db'), calls: chain }));
    expect(result).toEqual({
      found: ['Deployment front: pod.memory-limit-exceeded'],
      affected: ['cart db web'],
      gaps: [],
    });
  });
  test('reports the first workload without traffic if no cause is known', () => {
    const result = summarize(stateWithTelemetry(shop(), { metrics: noTraffic('web', 'cart', 'db'), calls: chain }));
    expect(result).toEqual({
      found: ['Deployment web: workload.failure-starts-here'],
      affected: ['cart db'],
      gaps: [],
    });
  });
  test('treats the workload as unreachable if its caller has errors', () => {
    const metrics = [...noTraffic('cart'), ...metricPair('request_success_percent', { service: 'web' }, 100, 20)];
    expect(summarize(stateWithTelemetry(shop(), { metrics, calls: chain })).found).toEqual([
      'Deployment cart: workload.network-degraded',
    ]);
  });
});

describe('workloads that call each other', () => {
  const failing = (service: string, percent: number) =>
    metricPair('request_success_percent', { service }, 100, percent);
  test('reports the one that fails more', () => {
    const metrics = [...failing('web', 80), ...failing('cart', 30)];
    const calls = tracedCalls(['web', 'cart'], ['cart', 'web']);
    expect(summarize(stateWithTelemetry(shop(), { metrics, calls })).found).toEqual([
      'Deployment cart: workload.failure-starts-here',
    ]);
  });
  test('reports all, without a cause, if nothing sets them apart', () => {
    const metrics = [...slow('web', 'cart', 'db'), ...steadyCpu];
    const calls = tracedCalls(['web', 'cart'], ['cart', 'db'], ['db', 'web']);
    expect(summarize(stateWithTelemetry(shop(), { metrics, calls })).found.sort()).toEqual([
      'Deployment cart: workload.failure-starts-here',
      'Deployment db: workload.failure-starts-here',
      'Deployment web: workload.failure-starts-here',
    ]);
  });
});

describe('a slow workload whose request rate has risen', () => {
  const rate = (service: string, now: number) => stepSeries('requests_per_second', { service }, 10, now, 10);
  const cpu = (now: number) => stepSeries('cpu_cores', { workload: 'cart' }, 0.2, now, 10);
  const latencies = ['web', 'cart'].map((service) => stepSeries(latency, { service }, 20, 900, 10));
  const loss = stepSeries('network_retransmissions_per_second', { workload: 'cart' }, 0.1, 30, 10);
  const burst = timeSeries('requests_per_second', { service: 'cart' }, [
    ...Array(50).fill(10),
    ...Array(7).fill(2),
    30,
    30,
    30,
  ]);
  const containerStatuses = [running('app', { state: { running: { startedAt: ago(80_000) } } })];
  const objects = shop().map((item) =>
    item.kind === 'Pod' ? { ...item, status: { ...(item.status as object), containerStatuses } } : item,
  );
  const network = 'Deployment cart: workload.network-degraded';
  const overloaded = 'Deployment cart: workload.overloaded';
  test.each<[string, MetricSeries[], number | undefined, string]>([
    [
      'is overloaded if its callers get more requests too',
      [rate('web', 30), rate('cart', 30), cpu(0.5)],
      undefined,
      overloaded,
    ],
    [
      'is overloaded if it also drops packets under the load',
      [rate('cart', 30), cpu(0.5), loss],
      undefined,
      overloaded,
    ],
    ['is not overloaded below its CPU limit', [rate('web', 30), rate('cart', 30), cpu(0.4)], undefined, network],
    [
      'is not overloaded by the retries of its only caller',
      [rate('web', 10), rate('cart', 30), cpu(0.5)],
      undefined,
      network,
    ],
    ['is not overloaded by requests that were held up', [burst], undefined, network],
    [
      'is not overloaded if it loses packets and works no harder',
      [rate('cart', 30), cpu(0.2), loss],
      undefined,
      network,
    ],
    ['is not overloaded if calls are delayed on their way to it', [rate('cart', 30), cpu(0.2)], 4000, network],
  ])('%s', (_, metrics, p90Milliseconds, expected) => {
    const calls = [{ from: 'web', to: 'cart', namespace: 'shop', ...(p90Milliseconds && { p90Milliseconds }) }];
    const record = stateWithTelemetry(objects, { metrics: [...latencies, ...metrics], calls });
    expect(summarize(record).found).toEqual([expected]);
  });

  test('gets more replicas only as an option if no limit is reached', () => {
    const record = stateWithTelemetry(objects, {
      metrics: [...latencies, rate('cart', 30)],
      calls: tracedCalls(['web', 'cart']),
    });
    const [finding] = diagnose(record, { namespace: 'shop' }).findings;
    expect(finding?.analysis.options).toContainEqual(
      expect.objectContaining({ id: 'workload.scale', target: expect.objectContaining({ name: 'cart' }) }),
    );
  });
});

test('infers throttling from CPU metrics only if there are no request metrics', () => {
  const metrics = [
    stepSeries('cpu_throttled_percent', { workload: 'cart' }, 2, 80),
    stepSeries('cpu_cores', { workload: 'cart' }, 0.1, 0.5),
  ];
  expect(summarize(stateWithTelemetry(shop(), { metrics })).found).toEqual(['Deployment cart: workload.cpu-throttled']);
  const normalLatency = timeSeries(latency, { service: 'cart' }, Array(30).fill(20));
  expect(summarize(stateWithTelemetry(shop(), { metrics: [...metrics, normalLatency] })).found).toEqual([]);
});

describe('healthy', () => {
  const steady = ['front', 'web', 'cart'];
  const cases: [string, ClusterStateRecord][] = [
    ['no metrics', stateWithTelemetry(shop(), {})],
    [
      'normal metrics',
      stateWithTelemetry(shop(), { metrics: steady.map((service) => stepSeries(latency, { service }, 20, 26)) }),
    ],
    [
      'a traffic spike across all services',
      stateWithTelemetry(shop(), {
        metrics: steady.flatMap((service) => [
          stepSeries(latency, { service }, 20, 70),
          stepSeries('requests_per_second', { service }, 10, 40),
          stepSeries('cpu_cores', { workload: service }, 0.1, 0.4),
          stepSeries('cpu_throttled_percent', { workload: service }, 1, 30),
        ]),
        calls: chain,
      }),
    ],
    [
      'high CPU usage with no affected callers',
      stateWithTelemetry(shop(), {
        metrics: [stepSeries('cpu_cores', { workload: 'search' }, 0.1, 1.9), latencyIncrease('nobody-knows')],
      }),
    ],
    [
      'constant throttling',
      stateWithTelemetry(shop(), {
        metrics: [timeSeries('cpu_throttled_percent', { workload: 'cart' }, Array(30).fill(60))],
      }),
    ],
    [
      'a brief latency spike in the past',
      stateWithTelemetry(shop(), {
        metrics: [timeSeries(latency, { service: 'cart' }, [...Array(30).fill(20), 900, 900, ...Array(28).fill(20)])],
      }),
    ],
    [
      'variation in a normally slow service',
      stateWithTelemetry(shop(), {
        metrics: [
          ...metricPair(latency, { service: 'web' }, 12, 13),
          ...metricPair(latency, { service: 'cart' }, 80, 145),
        ],
        calls: chain,
      }),
    ],
    [
      'a low error rate in traces',
      stateWithTelemetry(shop(), { calls: chain.map((call) => ({ ...call, errorPercent: 9, p90Milliseconds: 700 })) }),
    ],
    [
      'high utilization without a baseline',
      stateWithTelemetry(shop(), {
        metrics: ['cpu_percent', 'cpu_throttled_percent', 'connections_used_percent'].map((name) => ({
          name,
          labels: { namespace: 'shop', workload: 'cart' },
          value: 99,
        })),
      }),
    ],
    [
      'a latency spike in the last three samples only',
      stateWithTelemetry(shop(), {
        metrics: [timeSeries(latency, { service: 'cart' }, [...Array(57).fill(20), 900, 900, 900])],
      }),
    ],
    [
      'high latency only at the start of the series',
      stateWithTelemetry(shop(), {
        metrics: [timeSeries(latency, { service: 'cart' }, [...Array(9).fill(900), ...Array(51).fill(20)])],
      }),
    ],
    [
      'a series that is too short for a baseline',
      stateWithTelemetry(shop(), { metrics: [timeSeries(latency, { service: 'cart' }, [20, 900])] }),
    ],
    [
      'a rollout has just begun',
      stateWithTelemetry(shop({ cart: { released: 40 } }), {
        metrics: [stepSeries('cpu_cores', { workload: 'cart' }, 0.1, 1.5, 1)],
      }),
    ],
  ];
  test.each(cases)('%s', (_, record) => {
    expect(summarize(record)).toEqual({ found: [], affected: [], gaps: [] });
  });
});

test('reports a failed metrics query as a single evidence gap', () => {
  expect(summarize(stateWithTelemetry(shop(), { metricsError: 'unavailable: no answer' })).gaps).toEqual([
    'metrics of shop',
  ]);
});

test('reports the cause of unhealthy pods and lists slow callers as affected', () => {
  const objects = shop({ cart: { limits: { memory: '64Mi' }, statuses: [crashLoopStatus('app', 137, 'OOMKilled')] } });
  const result = summarize(stateWithTelemetry(objects, { metrics: slow('front', 'web', 'cart'), calls: chain }));
  expect(result).toEqual({ found: ['Deployment cart: pod.memory-limit-exceeded'], affected: ['front web'], gaps: [] });
});

const withPvc = (object: KubeObject): KubeObject => {
  const copy = structuredClone(object) as KubeObject & { spec: { template: { spec: Record<string, unknown> } } };
  copy.spec.template.spec.volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'cart' } }];
  return copy;
};
const hpa: KubeObject = {
  apiVersion: 'autoscaling/v2',
  kind: 'HorizontalPodAutoscaler',
  metadata: { name: 'cart', namespace: 'shop' },
  spec: { scaleTargetRef: { kind: 'Deployment', name: 'cart' }, maxReplicas: 9 },
};
test.each<[string, (object: KubeObject) => KubeObject[], string[]]>([
  ['stateless replicas', (object) => [object], ['workload.set-resources', 'workload.scale']],
  ['replicas that share a PVC', (object) => [withPvc(object)], ['workload.set-resources']],
  ['autoscaled replicas', (object) => [object, hpa], ['workload.set-resources']],
])('recommends scaling out a throttled workload only if that helps: %s', (_, edit, expected) => {
  const metrics = [
    latencyIncrease('front'),
    latencyIncrease('web'),
    latencyIncrease('cart'),
    stepSeries('cpu_throttled_percent', { workload: 'cart' }, 2, 70),
  ];
  const objects = shop().flatMap((item) =>
    item.metadata.name === 'cart' && item.kind === 'Deployment' ? edit(item) : [item],
  );
  const [first] = diagnose(stateWithTelemetry(objects, { metrics, calls: chain }), {
    namespace: 'shop',
  }).findings;
  expect(first?.cause.id).toBe('workload.cpu-throttled');
  expect(first?.analysis.recommendations?.map(({ id }) => id)).toEqual(expected);
});

test('says that a slow workload gets no restart because its CPU usage is missing', () => {
  const advise = (cpu: MetricSeries[]) => {
    const record = stateWithTelemetry(shop(), { metrics: [latencyIncrease('db'), ...cpu], calls: chain });
    return diagnose(record, { namespace: 'shop' }).findings[0]?.analysis.recommendations?.[0]?.message;
  };
  expect(advise([])).toMatch(/CPU usage, so no restart is offered/);
  expect(advise(steadyCpu)).not.toMatch(/CPU/);
});

test('a restart is only an option, both for measured packet loss and for latency alone', () => {
  const findRestart = (...network: MetricSeries[]) => {
    const record = stateWithTelemetry(shop(), { metrics: [...slow('cart'), ...steadyCpu, ...network] });
    const [finding] = showFirstScreen(record, { namespace: 'shop' }).result.findings;
    return finding?.actions.find(({ id }) => id === 'workload.restart');
  };
  expect(findRestart(stepSeries('network_retransmissions_per_second', { workload: 'cart' }, 0.1, 40))).toMatchObject({
    onRequest: true,
  });
  expect(findRestart()).toMatchObject({ executable: false, onRequest: true });
});
