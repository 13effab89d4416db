import type { Container, PodTemplate } from '../../contracts/kubernetes/core.ts';
import type { AppRequirements } from './pods/behavior.ts';

/** A Deployment and its Service. Times are relative to when the scenario is loaded. */
export interface WorkloadSeed {
  name: string;
  replicas: number;
  /** Oldest first. The first revision creates the Deployment. */
  revisions: { secondsAgo: number; template: PodTemplate }[];
  /** The requirements of the `app` container and when they took effect. */
  requirements: AppRequirements & { sinceSecondsAgo?: number };
  /** Additional fields for the Deployment spec. */
  spec?: object;
}
/** The workloads of one namespace and the alert that they trigger. */
export interface Scenario {
  namespace: string;
  workloads: WorkloadSeed[];
  /** The data of each ConfigMap. */
  configMaps?: Record<string, Record<string, string>>;
  /** Changes that cause the outage after the scenario is loaded. `by` is the field manager, and `path` a JSON Pointer. */
  edits?: { by: string; kind: 'Deployment' | 'ConfigMap'; name: string; path: string; value: unknown }[];
  /** Omitted for a healthy scenario. */
  alert?: {
    /** Defaults to Alertmanager. */
    source?: 'datadog';
    workload: string;
    alertname: string;
    summary: string;
    description: string;
    secondsAgo: number;
  };
  /** The sample document that the fix depends on, relative to the root of the package. */
  runbook?: string;
}

const day = 86_400;

/** Builds a pod template with one container, `app`, that serves HTTP on port 8080. */
export function buildAppTemplate(
  name: string,
  overrides: Partial<Container> = {},
  env: Record<string, string> = {},
): PodTemplate {
  return {
    metadata: { labels: { app: name } },
    spec: {
      containers: [
        {
          name: 'app',
          image: `registry.example/shop/${name}:1.4.2`,
          ports: [{ name: 'http', containerPort: 8080 }],
          env: Object.entries(env).map(([key, value]) => ({ name: key, value })),
          resources: { limits: { cpu: '500m', memory: '256Mi' }, requests: { cpu: '100m', memory: '64Mi' } },
          readinessProbe: { httpGet: { path: '/healthz', port: 'http' }, periodSeconds: 5 },
          ...overrides,
        },
      ],
    },
  };
}

const healthyWorkload = (name: string, replicas: number, env: Record<string, string> = {}): WorkloadSeed => ({
  name,
  replicas,
  revisions: [{ secondsAgo: 9 * day, template: buildAppTemplate(name, {}, env) }],
  requirements: { listensOn: 8080, validImages: [`registry.example/shop/${name}:1.4.2`] },
});
const withMemoryLimit = (limit: string): Partial<Container> => ({
  resources: { limits: { cpu: '500m', memory: limit }, requests: { cpu: '100m', memory: '32Mi' } },
});

const cart = healthyWorkload('cart', 2);
const frontend = healthyWorkload('web', 2, { CART_URL: 'http://cart', CHECKOUT_URL: 'http://checkout' });
const web: WorkloadSeed = { ...frontend, requirements: { ...frontend.requirements, hasAccessLog: true } };
const checkout = healthyWorkload('checkout', 2, { DATABASE_URL: 'postgres://orders-db:5432/orders' });
const search = healthyWorkload('search', 2);
/** Builds the shop namespace with one unhealthy workload. */
const buildShopScenario = (unhealthy: WorkloadSeed, alert: NonNullable<Scenario['alert']>): Scenario => ({
  namespace: 'shop',
  workloads: [cart, web, checkout, search].map((workload) => (workload.name === unhealthy.name ? unhealthy : workload)),
  alert,
});
/** Adds a revision that was deployed 15 minutes ago. */
const withNewRevision = (
  workload: WorkloadSeed,
  template: PodTemplate,
  requirements: AppRequirements,
): WorkloadSeed => ({
  ...workload,
  revisions: [...workload.revisions, { secondsAgo: 900, template }],
  requirements: { ...workload.requirements, ...requirements },
});
const crashLooping = (workload: string) => ({
  workload,
  alertname: 'KubePodCrashLooping',
  summary: 'Pod is crash looping.',
  description: 'is in waiting state (reason: "CrashLoopBackOff").',
  secondsAgo: 120,
});
const stuckRollout = (workload: string) => ({
  workload,
  alertname: 'KubeDeploymentRolloutStuck',
  summary: 'Deployment rollout is not progressing.',
  description: 'is not progressing for longer than 10 minutes.',
  secondsAgo: 120,
});

/** Builds a release of an application that reads its settings from the ConfigMap `NAME-config`. */
const buildRelease = (name: string, version: string): PodTemplate =>
  buildAppTemplate(name, {
    image: `registry.example/shop/${name}:${version}`,
    envFrom: [{ configMapRef: { name: `${name}-config` } }],
  });
const configuredWorkload = (name: string, requirements: AppRequirements = {}): WorkloadSeed => ({
  name,
  replicas: 2,
  revisions: [{ secondsAgo: 9 * day, template: buildRelease(name, '1.4.2') }],
  requirements: { listensOn: 8080, ...requirements },
});

const brokenEdition = 'edition 418 has two standard rates for region DE';
const taxedCheckout: WorkloadSeed = {
  ...healthyWorkload('checkout', 2, { TAX_TABLE: 'latest' }),
  requirements: {
    ...checkout.requirements,
    sinceSecondsAgo: 300,
    data: {
      name: 'tax table',
      variable: 'TAX_TABLE',
      usable: '416',
      errors: {
        latest: brokenEdition,
        418: brokenEdition,
        417: 'the signature of edition 417 is revoked',
        415: 'edition 415 has expired',
      },
    },
  },
};
const taxImporter: WorkloadSeed = {
  ...healthyWorkload('tax-importer', 1),
  requirements: {
    sinceSecondsAgo: 300,
    journal: [
      { secondsBefore: 0.9 * day, line: 'INFO imported edition 416, which replaces the expired edition 415' },
      { secondsBefore: 0.8 * day, line: 'INFO Finance approved edition 416' },
      { secondsBefore: 0.3 * day, line: 'INFO imported edition 417 with 12 changed rates' },
      { secondsBefore: 0.2 * day, line: 'INFO Finance approved the changed rates of edition 417' },
      { secondsBefore: 45, line: 'INFO the supplier withdrew edition 417: wrong reduced rate for region FR' },
      { secondsBefore: 40, line: 'INFO imported edition 418, which is now latest' },
    ],
  },
};

/** The built-in scenarios. */
export const scenarios = {
  'demo-healthy': { namespace: 'shop', workloads: [cart, web, checkout, search] },
  /** A typo in a ConfigMap has no effect until a harmless release restarts the pods, so the release looks guilty. */
  'demo-config': {
    namespace: 'shop',
    workloads: [
      cart,
      search,
      configuredWorkload('web'),
      configuredWorkload('checkout', {
        setting: { configMap: 'checkout-config', key: 'PAYMENT_MODE', accepted: ['authorize', 'capture'] },
      }),
    ],
    configMaps: {
      'checkout-config': { PAYMENT_MODE: 'authorize', CURRENCY: 'EUR', LOG_LEVEL: 'info' },
      'web-config': { BANNER: 'Welcome', PAGE_SIZE: '24' },
    },
    edits: [
      { by: 'kubectl-patch', kind: 'ConfigMap', name: 'web-config', path: '/data/BANNER', value: 'Winter sale' },
      { by: 'kubectl-edit', kind: 'ConfigMap', name: 'checkout-config', path: '/data/PAYMENT_MODE', value: 'captrue' },
      { by: 'kubectl-patch', kind: 'Deployment', name: 'search', path: '/spec/replicas', value: 3 },
      ...['web', 'checkout'].map((name) => ({
        by: 'deploy-pipeline',
        kind: 'Deployment' as const,
        name,
        path: '/spec/template',
        value: buildRelease(name, '1.4.3'),
      })),
    ],
    alert: crashLooping('checkout'),
  },
  /**
   * A supplier publishes data that crashes `checkout`, so there is no change to undo. A runbook says how to pin an
   * earlier edition, and only the log of another workload says which one.
   */
  'demo-feed': {
    namespace: 'shop',
    workloads: [cart, web, taxedCheckout, search, taxImporter],
    runbook: 'examples/knowledge/runbooks/tax-table.md',
    alert: {
      source: 'datadog',
      workload: 'checkout',
      alertname: 'Checkout is restarting',
      summary: 'Customers cannot pay.',
      description: 'has restarted more than 5 times in 5 minutes.',
      secondsAgo: 120,
    },
  },
  /** `cart` needs 100Mi but is limited to 64Mi. Doubling the limit fixes it. */
  'demo-memory': buildShopScenario(
    {
      ...cart,
      revisions: [{ secondsAgo: 9 * day, template: buildAppTemplate('cart', withMemoryLimit('64Mi')) }],
      requirements: { ...cart.requirements, memory: '100Mi', sinceSecondsAgo: 240 },
    },
    crashLooping('cart'),
  ),
  /** `search` leaks memory. Raising the limit does not help, so each attempt is still failing. */
  'demo-leak': buildShopScenario(
    {
      ...search,
      revisions: [{ secondsAgo: 9 * day, template: buildAppTemplate('search', withMemoryLimit('128Mi')) }],
      requirements: { ...search.requirements, leaks: true, sinceSecondsAgo: 300 },
    },
    crashLooping('search'),
  ),
  'demo-image': buildShopScenario(
    withNewRevision(
      checkout,
      buildAppTemplate(
        'checkout',
        { image: 'registry.example/shop/checkout:1.5.0-rc' },
        { DATABASE_URL: 'postgres://orders-db:5432/orders' },
      ),
      {},
    ),
    stuckRollout('checkout'),
  ),
  'demo-variable': buildShopScenario(
    withNewRevision(checkout, buildAppTemplate('checkout'), { env: ['DATABASE_URL'] }),
    crashLooping('checkout'),
  ),
  /** No revision of `checkout` has the variable, so an approver must enter its value. */
  'demo-input': buildShopScenario(
    withNewRevision({ ...checkout, revisions: [] }, buildAppTemplate('checkout'), { env: ['TAX_REGION'] }),
    crashLooping('checkout'),
  ),
  'demo-probe': buildShopScenario(
    withNewRevision(
      web,
      buildAppTemplate(
        'web',
        { readinessProbe: { httpGet: { path: '/healthz', port: 9090 }, periodSeconds: 5 } },
        { CART_URL: 'http://cart', CHECKOUT_URL: 'http://checkout' },
      ),
      {},
    ),
    stuckRollout('web'),
  ),
  'demo-revision': buildShopScenario(
    withNewRevision(cart, buildAppTemplate('cart', { image: 'registry.example/shop/cart:1.5.0' }), {
      crashingImages: ['registry.example/shop/cart:1.5.0'],
    }),
    crashLooping('cart'),
  ),
  'demo-command': buildShopScenario(
    withNewRevision(search, buildAppTemplate('search', { command: ['/usr/local/bin/search'] }), {
      programs: ['/app/search'],
    }),
    crashLooping('search'),
  ),
  /** A sale nearly triples the requests to `cart`. Its two pods stay ready, but cannot serve them all. */
  'demo-traffic': buildShopScenario(
    {
      ...cart,
      requirements: { ...cart.requirements, traffic: { usual: 40, peak: 112, perPod: 48 }, sinceSecondsAgo: 600 },
    },
    {
      workload: 'cart',
      alertname: 'HighRequestLatency',
      summary: 'Requests are slow.',
      description: 'has had a p90 latency above 1 second for 5 minutes.',
      secondsAgo: 120,
    },
  ),
} as const satisfies Record<string, Scenario>;
/** The name of a built-in scenario. */
export type ScenarioName = keyof typeof scenarios;

/** Looks up a built-in scenario by name, or returns a custom one unchanged. */
export const resolveScenario = (scenario: ScenarioName | Scenario): Scenario =>
  typeof scenario === 'string' ? scenarios[scenario] : scenario;
