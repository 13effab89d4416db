import { expect, onTestFinished, test, vi } from 'vitest';
import { getClientCommand, setupSteps } from '../../../src/views/setup/steps.ts';
import { createTempDir, mendgate } from '../../support/process/run-cli.ts';

const url = 'https://mendgate.example.com';
const clone = { mode: 'local', command: 'npx mendgate --data /srv/data' } as const;
const helm = { mode: 'local', command: 'mendgate', helm: { release: 'sre', namespace: 'tools' } } as const;
const aws = { mode: 'aws', url } as const;

test.each([
  ['a clone', clone, 'npx mendgate --data /srv/data'],
  ['a package', { mode: 'local', command: 'mendgate' }, 'mendgate'],
  ['the Helm chart', helm, 'kubectl exec -n tools deploy/mendgate -- mendgate'],
  ['a shared server', { ...clone, url }, `npx mendgate --server ${url}`],
  ['AWS', aws, `npx mendgate --server ${url}`],
] as const)('a suggested command reaches the server of %s', (_, site, command) => {
  expect(getClientCommand(site)).toBe(command);
});

test.each([
  ['a clone', clone, `npx mendgate --data /srv/data start --url PUBLIC_URL --smtp smtp://USER@HOST:587 --email-from`],
  ['the Helm chart', { ...helm, url }, `config:\n  url: ${url}\n  smtp: smtp://USER@HOST:587\n`],
  ['a service', { ...clone, hasConfigFile: true }, 'smtp: smtp://USER@HOST:587\nemailFrom: SENDER_ADDRESS'],
  ['AWS', aws, "emailFrom: 'SENDER_ADDRESS',"],
] as const)('email is set up in the way of %s', (_, site, code) => {
  expect(setupSteps.email(site).find((step) => step.code)?.code).toContain(code);
});

const samples: Record<string, string> = {
  PUBLIC_URL: url,
  SENDER_ADDRESS: 'mendgate@example.com',
  REGION: 'eu-west-1',
  PROVIDER: 'bedrock',
  ISSUER_URL: 'https://login.example.com',
};

test.each(['aws', 'llm', 'email', 'sso'] as const)('the server accepts the options that set up %s', async (kind) => {
  for (const name of ['MENDGATE_SMTP_PASSWORD', 'MENDGATE_OIDC_CLIENT_SECRET'])
    if (JSON.stringify(setupSteps[kind](clone)).includes(name)) vi.stubEnv(name, 'secret');
  onTestFinished(() => void vi.unstubAllEnvs());
  const [, options = ''] = setupSteps[kind](clone).at(-1)?.code?.split(' start ') ?? [];
  const args = options.split(' ').map((word) => samples[word] ?? word);
  const { stdout, stderr } = await mendgate('--data', createTempDir(), 'start', '--check', ...args);
  expect(stdout, stderr).toContain('The configuration is valid.');
});
