import { crashLoopStatus } from '../../../../support/builders/objects.ts';
import { describeScenarios, type Scenario } from './describe-scenarios.ts';
import { coreDnsFixtures, type Fixture, serviceFixture, workloadFixtures } from './fixtures.ts';

const database: Fixture[] = [
  ...coreDnsFixtures(),
  ...workloadFixtures('shop/orders-db'),
  serviceFixture('shop/orders-db', 5432),
];
/** An application with a database that crashes after logging these lines. */
const crashScenario = (cause: string, ...lines: string[]): Scenario => ({
  expected: [`Deployment/web ${cause}`],
  fixtures: [
    ...database,
    ...workloadFixtures('shop/web', {
      env: { DB: 'postgres://orders-db:5432' },
      unhealthy: { 0: crashLoopStatus('app', 1, 'Error') },
      logs: lines.join('\n'),
    }),
  ],
});
const python = (...code: string[]): string[] => [
  'Traceback (most recent call last):',
  '  File "/app/a.py", line 3, in f',
  ...code,
];

describeScenarios('ignores error text in the source lines and frames of stack traces', {
  'Python with a source line': crashScenario(
    'pod.application-crash',
    ...python('    rows = fetch(timeout=30) or fail("connection refused")', '           ^^^^^^^^^^^^^^^^^'),
    "AttributeError: 'NoneType' object has no attribute 'rows'",
  ),
  'Python without a source line': crashScenario(
    'pod.library-missing',
    ...python('  File "<frozen importlib._bootstrap>", line 1027, in _find_and_load'),
    "ModuleNotFoundError: No module named 'shop'",
  ),
  Node: crashScenario(
    'pod.application-crash',
    '/app/index.js:12',
    "  if (!user) throw new Error('Authentication failed');",
    '             ^',
    '',
    'Error: boom',
    '    at Object.<anonymous> (/app/index.js:12:9)',
    '',
    'Node.js v20.11.1',
  ),
  'Java JSON log with an exception class in a frame': crashScenario(
    'pod.application-crash',
    JSON.stringify({
      level: 'ERROR',
      message: 'Application run failed',
      stack_trace: [
        'java.lang.NullPointerException: null',
        '\tat com.acme.client.ReadTimeoutException.of(ReadTimeoutException.java:12)',
        '\tat com.acme.App.main(App.java:5)',
      ].join('\n'),
    }),
  ),
  'a type error after a non-fatal connection warning': crashScenario(
    'pod.application-crash',
    'WARN cache unavailable: connect ECONNREFUSED orders-db:5432',
    "TypeError: Cannot read properties of undefined (reading 'id')",
    '    at Object.<anonymous> (/app/index.js:12:9)',
  ),
  '.NET aborts on an unhandled exception': {
    expected: ['Deployment/web pod.application-crash'],
    fixtures: workloadFixtures('shop/web', {
      unhealthy: { 0: crashLoopStatus('app', 134, 'Error') },
      logs: "Unhandled exception. System.ArgumentNullException: Value cannot be null. (Parameter 'options')\n   at Shop.Program.Main()",
    }),
  },
  'pydantic prints the missing variable on a separate line': crashScenario(
    'pod.variable-missing',
    ...python('    settings = Settings()', '               ^^^^^^^^^^'),
    'pydantic_core._pydantic_core.ValidationError: 1 validation error for Settings',
    'database_url',
    '  Field required [type=missing, input_value={}, input_type=dict]',
    '    For further information visit https://errors.pydantic.dev/2.5/v/missing',
  ),
});
