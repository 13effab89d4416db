import { describeScenarios, type Scenario } from './describe-scenarios.ts';
import { repeatEveryMinute, serviceFixture, type WorkloadOptions, workloadFixtures } from './fixtures.ts';

const refused = repeatEveryMinute('ERROR connect ECONNREFUSED http://checkout/api');
/** `checkout` declares no container port, and its Service targets 8080. */
const checkout = (options: WorkloadOptions, clientLog = refused): Scenario['fixtures'] => [
  ...workloadFixtures('shop/checkout', {
    ...options,
    container: { ports: undefined, readinessProbe: undefined, ...options.container },
  }),
  serviceFixture('shop/checkout', 80, 8080),
  ...workloadFixtures('shop/web', { env: { CHECKOUT: 'http://checkout' }, logs: clientLog }),
];
const expected = ['Service/checkout service.target-port-not-served'];

describeScenarios('Service targetPort differs from the undeclared listening port', {
  'inferred from a probe': {
    expected,
    fixtures: checkout({ container: { readinessProbe: { tcpSocket: { port: 3000 } } } }),
  },
  'inferred from arguments': {
    expected,
    fixtures: checkout({ container: { args: ['serve', '--listen-address=:9000'] } }),
  },
  'inferred from an environment variable': { expected, fixtures: checkout({ env: { PORT: '5000' } }) },
  'inferred from the log': {
    expected,
    fixtures: checkout({ logs: 'INFO Tomcat started on port(s): 9090 (http) with context path' }),
  },
  'inferred from the log after only two client errors': {
    expected,
    fixtures: checkout(
      { logs: 'INFO listening on :9090' },
      repeatEveryMinute('ERROR connect ECONNREFUSED http://checkout/api', 2),
    ),
  },
  'inferred from a well-known image': {
    expected,
    fixtures: checkout({ container: { image: 'docker.io/library/nginx:1.29-alpine' } }),
  },
  'inferred from client errors alone': { expected, fixtures: checkout({}) },
  'only a metrics port is declared': {
    expected,
    fixtures: checkout({ env: { PORT: '5000' }, container: { ports: [{ name: 'metrics', containerPort: 9102 }] } }),
  },
  'healthy: client requests succeed': {
    expected: [],
    fixtures: checkout({ env: { METRICS_PORT: '9102' } }, repeatEveryMinute('INFO GET / 200')),
  },
  'the Service is not reported if the log confirms the target port': {
    expected: ['Deployment/checkout workload.ready-but-failing'],
    fixtures: checkout({ logs: 'INFO listening on 0.0.0.0:8080' }),
  },
});
