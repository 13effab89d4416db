import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { SettingName } from '../../../src/contracts/config/settings.ts';
import { readAwsAccess } from '../../../src/runtime/local/aws.ts';
import { createTempDir, expectCliError, mendgate, repoPath } from '../../support/process/run-cli.ts';

async function check(yaml: string, documents: Record<string, string> = {}, ...args: string[]) {
  const directory = createTempDir();
  const file = join(directory, 'mendgate.yaml');
  writeFileSync(file, yaml);
  mkdirSync(join(directory, 'settings'));
  for (const [name, text] of Object.entries(documents)) writeFileSync(join(directory, 'settings', name), text);
  return { file, ...(await mendgate('--data', directory, 'start', '--check', '--config', file, ...args)) };
}

test('options override variables, which override the file, and secrets are masked', async () => {
  const env = {
    MENDGATE_HOST: '10.0.0.2',
    MENDGATE_ALLOWED_HOST: 'b, c',
    MENDGATE_DOCKER: 'false',
    MENDGATE_PORT: 'tcp://10.96.0.7:4650',
    MENDGATE_TRUSTED_PROXI: '10.0.0.1',
    LLM_API_KEY: 'hunter2',
    LLM_MODEL: '',
  };
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
  const yaml = 'host: 10.0.0.1\nallowedHost: [a]\ndocker: true\nllmModel: 4.10\nllmBaseUrl: http://llm/?key=hunter2';
  const { file, stdout, stderr } = await check(yaml, {}, '--host=10.0.0.3', '--format=json');
  expect(JSON.parse(stdout).options).toEqual(
    expect.arrayContaining([
      { key: 'host', value: '10.0.0.3', source: '--host' },
      { key: 'allowedHost', value: ['b', 'c'], source: 'MENDGATE_ALLOWED_HOST' },
      { key: 'docker', value: false, source: 'MENDGATE_DOCKER' },
      { key: 'llmModel', value: '4.10', source: file },
      { key: 'port', value: '4650', source: 'default' },
      { key: 'LLM_API_KEY', value: '***', source: 'LLM_API_KEY' },
    ]),
  );
  expect(stdout).not.toContain('hunter2');
  expect(stderr).toContain('Did you mean MENDGATE_TRUSTED_PROXY?');
});

test.for<[string, RegExp]>([
  ['prot: 80', /unknown key prot\n.*Did you mean port/],
  ['llmApiKey: hunter2', /variable LLM_API_KEY/],
  ['llmApiKey: "hunter2', /line 1/],
  ['port: 1\nport: 2', /unique at line 2/],
  ['- port', /expected keys/],
  ['url:', /url: must be a single value/],
  ['docker: perhaps', /docker: must be true or false/],
  ['port: 70000', /port is set by .*mendgate.yaml/],
  ['host: example.com', /host is set by/],
  ['trustedProxy: 10.0.0.0/33', /trustedProxy is set by/],
  ['allowedHost: "*"', /allowedHost is set by/],
  ['llmModel: a\nllmProvider: b', /llmProvider is set by/],
  ['inCluster: true\ncontext: a', /inCluster is set by/],
  ['defaultConfig: missing', /defaultConfig is set by/],
  ['context: a\nkubeconfig: missing', /kubeconfig .*missing: cannot be read/],
  ['smtp: x', /smtp is set by/],
  ['oidcIssuer: x', /OIDC options: issuer/],
  ['awsRegion: moon', /awsRegion is set by/],
  ['context: a\nprometheus: ftp://a:hunter2@b', /prometheus is set by/],
])('rejects %j', async ([yaml, message]) => {
  const { code, stderr } = await check(yaml);
  expect({ code, stderr }).toEqual({ code: 2, stderr: expect.stringMatching(message) });
  expect(stderr).not.toContain('hunter2');
});

test('reports loaded and default documents, and names an invalid or misspelled one', async () => {
  const load = (name: string, text: string) => check('defaultConfig: settings', { [`${name}.json`]: text });
  const { stdout } = await load('policy', readFileSync(repoPath('layers/default-config/policy.json'), 'utf8'));
  expect(stdout).toMatch(/loaded +policy \(.*\n +defaults .*guardrails/);
  for (const name of SettingName.exclude(['prompts']).options)
    expect((await load(name, '7')).stderr).toContain(`mendgate: ${name}.json`);
  expectCliError(await load('polcy', '{}'), 2, /unknown document .*polcy.json/);
});

test('the example file is valid with every key enabled', async () => {
  const yaml = readFileSync(repoPath('deploy/mendgate.yaml'), 'utf8').replaceAll(/^# (?=\w+:)/gm, '');
  const result = await check(yaml.replace('configuration.yaml', repoPath('deploy/configuration.yaml')));
  expect(result).toMatchObject({ code: 0, stderr: '' });
});

test.each([
  [true, [], []],
  [false, ['--no-aws-execution-errors'], ['--no-execution-errors']],
])('the server and its policy may read the errors of executions: %s', async (isAllowed, startFlags, policyFlags) => {
  const { stdout } = await check('awsRegion: [eu-west-1]', {}, '--format=json', ...startFlags);
  const entries: { key: string; value: unknown }[] = JSON.parse(stdout).options;
  const options = Object.fromEntries(entries.map(({ key, value }) => [key, value ?? undefined]));
  expect(readAwsAccess(options)?.executionErrors).toBe(isAllowed);
  const policy = await mendgate('integrations', 'aws', 'policy', ...policyFlags);
  expect(policy.stdout).toContain('states:DescribeStateMachine');
  expect(policy.stdout.includes('states:GetExecutionHistory')).toBe(isAllowed);
});
