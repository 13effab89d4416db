import { crashLoopStatus } from '../../../../support/builders/objects.ts';
import { describeScenarios } from './describe-scenarios.ts';
import { coreDnsFixtures, type Fixture, serviceFixture, workloadFixtures } from './fixtures.ts';

const database: Fixture[] = [
  ...coreDnsFixtures(),
  ...workloadFixtures('shop/db', { kind: 'StatefulSet' }),
  serviceFixture('shop/db', 5432),
];
/** Authentication errors from external services, logged by an application that also uses a database. */
const credentialErrors: Record<string, string> = {
  Azure:
    "Azure.Identity.AuthenticationFailedException: ClientSecretCredential authentication failed: AADSTS7000222: The provided client secret keys for app 'x' are expired.",
  Google: 'google: could not find default credentials. See https://cloud.google.com/docs/authentication for more',
  'a payment service': 'StripeAuthenticationError: Invalid API Key provided: sk_live_***abc',
  'a mail server': 'Error: Invalid login: 535 Authentication failed: Bad username / password',
  'a package registry': 'npm ERR! code E401\nnpm ERR! Unable to authenticate, need: Basic realm="packages"',
};

describeScenarios('external credential errors are not attributed to the database', {
  ...Object.fromEntries(
    Object.entries(credentialErrors).map(([name, logs]) => [
      name,
      {
        expected: ['Deployment/web workload.authentication-failed'],
        fixtures: [
          ...database,
          ...workloadFixtures('shop/web', {
            env: { DB: 'postgres://db:5432/a' },
            unhealthy: { 0: crashLoopStatus('app', 1, 'Error') },
            logs,
          }),
        ],
      },
    ]),
  ),
  'an HTTP timeout': {
    expected: ['Deployment/web workload.cause-unknown'],
    fixtures: [
      ...database,
      ...workloadFixtures('shop/web', {
        env: { DB: 'postgres://db:5432/a' },
        unhealthy: { 0: crashLoopStatus('app', 1, 'Error') },
        logs: 'AxiosError: timeout of 5000ms exceeded',
      }),
    ],
  },
  'an expired token is attributed to the client': {
    expected: ['Deployment/web workload.authentication-failed'],
    fixtures: [
      ...coreDnsFixtures(),
      ...workloadFixtures('shop/auth'),
      serviceFixture('shop/auth', 80),
      ...workloadFixtures('shop/web', {
        env: { AUTH: 'http://auth' },
        unhealthy: { 0: crashLoopStatus('app', 1, 'Error') },
        logs: 'Error: Request to http://auth/introspect failed with status code 401: {"error":"token expired"}',
      }),
    ],
  },
  'a changed database password is attributed to the database': {
    expected: ['StatefulSet/db database.rejects-clients'],
    fixtures: [
      ...database,
      ...['cart', 'web'].flatMap((name) =>
        workloadFixtures(`shop/${name}`, {
          env: { DB: 'postgres://db:5432/a' },
          unhealthy: { 0: crashLoopStatus('app', 1, 'Error') },
          logs: 'FATAL:  password authentication failed for user "shop"',
        }),
      ),
    ],
  },
});
