import { crashLoopStatus } from '../../../../support/builders/objects.ts';
import { describeScenarios } from './describe-scenarios.ts';
import { coreDnsFixtures, type Fixture, serviceFixture, workloadFixtures } from './fixtures.ts';

const crashingClient = (logs: string, env: Record<string, string> = { DB_HOST: 'db' }): Fixture[] =>
  workloadFixtures('shop/web', { env, unhealthy: { 0: crashLoopStatus('app', 1, 'Error', 12) }, logs });
const database = (): Fixture[] => [
  ...coreDnsFixtures(),
  ...workloadFixtures('shop/db', { kind: 'StatefulSet' }),
  serviceFixture('shop/db', 5432),
];
const vault = (): Fixture[] => [
  ...coreDnsFixtures(),
  ...workloadFixtures('vault/vault', { kind: 'StatefulSet' }),
  serviceFixture('vault/vault', 8200),
];

describeScenarios('expired or invalid temporary credentials', {
  'an expired Vault database lease is attributed to the client': {
    expected: ['Deployment/web workload.authentication-failed'],
    fixtures: [
      ...database(),
      ...crashingClient(
        'Error: FATAL:  password authentication failed for user "v-kubernetes-web-4rQ0yTj1kQ2-1740990000"',
      ),
    ],
  },
  'a Vault database user was removed': {
    expected: ['Deployment/web workload.authentication-failed'],
    fixtures: [
      ...database(),
      ...crashingClient('Error: FATAL:  role "v-kubernetes-web-4rQ0yTj1kQ2-1740990000" does not exist'),
    ],
  },
  'an expired MySQL password': {
    expected: ['Deployment/web workload.authentication-failed'],
    fixtures: [
      ...coreDnsFixtures(),
      ...crashingClient(
        'ERROR 1862 (HY000): Your password has expired. To log in you must change it using a client that supports expired passwords.',
      ),
    ],
  },
  'an Azure identity is not in the directory': {
    expected: ['Deployment/web workload.authentication-failed'],
    fixtures: [
      ...coreDnsFixtures(),
      ...crashingClient(
        "azure.identity.CredentialUnavailableError: AADSTS700016: Application with identifier 'a-b' was not found in the directory 'Acme'",
      ),
    ],
  },
  'a Vault permission error is not a file permission error': {
    expected: ['Deployment/web workload.dependency-access-denied'],
    fixtures: [
      ...vault(),
      ...crashingClient(
        'Error making API request.\n\nURL: GET http://vault.vault.svc:8200/v1/database/creds/web\nCode: 403. Errors:\n\n* 1 error occurred:\n\t* permission denied',
      ),
    ],
  },
  'a Vault permission error from the Python client': {
    expected: ['Deployment/web workload.dependency-access-denied'],
    fixtures: [
      ...vault(),
      ...crashingClient(
        'hvac.exceptions.Forbidden: permission denied, on post http://vault.vault.svc:8200/v1/auth/kubernetes/login',
      ),
    ],
  },
  'a nonexistent Vault role': {
    expected: ['Deployment/web workload.dependency-access-denied'],
    fixtures: [
      ...vault(),
      ...crashingClient(
        'Error making API request.\n\nURL: PUT http://vault.vault.svc:8200/v1/auth/kubernetes/login\nCode: 400. Errors:\n\n* invalid role name "wep"',
      ),
    ],
  },
  'Google service account impersonation is denied': {
    expected: ['Deployment/web workload.dependency-access-denied'],
    fixtures: [
      ...coreDnsFixtures(),
      ...crashingClient(
        "403 Permission 'iam.serviceAccounts.getAccessToken' denied on resource (or it may not exist).",
      ),
    ],
  },
});

describeScenarios('external hostname does not resolve', {
  'another workload uses a similar hostname': {
    expected: ['Deployment/web workload.external-host-not-found'],
    fixtures: [
      ...coreDnsFixtures(),
      ...workloadFixtures('shop/cart', { env: { PAYMENTS: 'https://api.payments.example.com' } }),
      ...crashingClient('Error: getaddrinfo ENOTFOUND api.paymnts.example.com', {
        PAYMENTS: 'https://api.paymnts.example.com',
      }),
    ],
  },
});
