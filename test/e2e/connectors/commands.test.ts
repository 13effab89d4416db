// Runs the commands for connections and containers with the real clients.

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { createDocker } from '../../../src/adapters/docker/docker.ts';
import type { ConnectionType, ConnectorRequest } from '../../../src/contracts/connectors/request.ts';
import type { DockerStep } from '../../../src/contracts/remediation/step.ts';
import { dockerExecutor } from '../../../src/core/execution/executors/docker.ts';
import type { ExecutionContext } from '../../../src/core/execution/executors/executor.ts';
import { renderRequest } from '../../../src/views/commands/connections.ts';
import { renderCommand } from '../../../src/views/commands/render.ts';
import { ensureClient } from '../../../tools/clients/install.ts';
import { serve } from '../../support/connectors/helpers.ts';
import { startMariaDb, startOpenSsh, startPostgres } from '../../support/connectors/servers.ts';
import { awkwardText, paste } from '../../support/process/shell.ts';

const render = (type: ConnectionType, address: string, request: ConnectorRequest) =>
  renderRequest(request, { name: 'main', type, address, readOnly: false });

test.for([
  ['postgres', startPostgres, '$1', "encode(convert_to(text, 'UTF8'), 'hex')"],
  ['mysql', startMariaDb, '?', 'lower(hex(text))'],
] as const)(
  '%s binds the values of a statement, and runs no command of its client',
  async ([type, start, parameter, hex]) => {
    const db = await start();
    onTestFinished(() => db.stop());
    await db.sql(`CREATE TABLE notes (text text${type === 'mysql' ? ' CHARACTER SET utf8mb4' : ''})`);
    const address = `${db.username}@${db.host}:${db.port}/${db.database}`;
    // Without a terminal, both clients read the password from their input.
    const run = (text: string, ...values: string[]) =>
      paste(`echo ${db.password} | setsid ${render(type, address, { type: 'sql', text, values })}`, 'bash');

    const values = [awkwardText, "it's é 😀"];
    for (const value of values)
      expect(await run(`INSERT INTO notes VALUES (${parameter}) -- a comment`, value)).toMatchObject({
        code: 0,
        stderr: expect.not.stringContaining('ERROR'),
      });
    expect(await db.sql(`SELECT ${hex} FROM notes`)).toBe(
      values.map((value) => Buffer.from(value).toString('hex')).join('\n'),
    );

    const file = join(db.directory, 'ran');
    for (const statement of [`\\! touch ${file}`, `SELECT 1 \\! touch ${file}`, `system touch ${file}`])
      await run(statement);
    expect(existsSync(file)).toBe(false);
  },
);

test('ssh runs the command of a runbook unchanged', async () => {
  const server = await startOpenSsh();
  onTestFinished(() => server.stop());
  const command = `cat <<'END'\n${awkwardText}\nEND`;
  const rendered = render('ssh', `${server.username}@${server.host}:${server.port}`, { type: 'shell', command });
  const options = `-i ${join(server.directory, 'user')} -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null`;
  const result = await paste(`ssh() { command ssh ${options} "$@"; }\n${rendered}`, 'bash');
  expect(result).toMatchObject({ code: 0, stdout: `${awkwardText}\n` });
});

test("curl sends the request of a runbook, once the user has given the credential's header", async () => {
  const { url, requests } = await serve((_, response) => response.end());
  const request = { method: 'PUT', headers: { 'x-note': "it's $(a)" }, body: `@${awkwardText}` } as const;
  const command = render('http', `${url}/api/`, { type: 'http', url: '/flags?a=[1-2]&b=2', ...request });
  expect(await paste(command, 'bash')).not.toMatchObject({ code: 0 });
  expect(await paste(command, 'bash', { env: { AUTH_HEADER: 'Authorization: Bearer mine' } })).toMatchObject({
    code: 0,
  });
  expect(requests).toMatchObject([
    { ...request, url: '/api/flags?a=[1-2]&b=2', headers: { ...request.headers, authorization: 'Bearer mine' } },
  ]);
});

const mebibyte = 2 ** 20;
const startedAt = '2026-03-06T12:00:00.123456789Z';
const id = 'a'.repeat(64);

/** Starts a Docker API with one container. */
async function startEngine(Status: string) {
  const container = {
    Id: id,
    Name: '/web',
    RestartCount: 0,
    Config: { Image: 'web:1' },
    State: { Status, StartedAt: startedAt },
    HostConfig: { Memory: 64 * mebibyte, MemorySwap: 96 * mebibyte },
  };
  const writes: string[] = [];
  const { url } = await serve(({ method, url, body }, response) => {
    response.setHeader('content-type', 'application/json');
    if (method !== 'POST') return response.end(JSON.stringify(container));
    const operation = url.replace(/\?.*/, '').split('/').at(-1) ?? '';
    writes.push(operation);
    if (operation === 'update') {
      const { Memory, MemorySwap } = JSON.parse(body);
      container.HostConfig = { Memory, MemorySwap };
      return response.end('{}');
    }
    container.State = { Status: operation === 'stop' ? 'exited' : 'running', StartedAt: '2026-03-06T13:00:00Z' };
    return response.writeHead(204).end();
  });
  const host = url.replace('http:', 'tcp:');
  const context = { ports: { docker: createDocker(host) }, attempt: 'first' } as ExecutionContext;
  return { state: { container, writes }, host, context };
}

const dockerCases: Record<DockerStep['change']['action'], [status: string, DockerStep['change']]> = {
  start: ['exited', { action: 'start', startedAt }],
  restart: ['running', { action: 'restart', startedAt }],
  'set-memory': ['running', { action: 'set-memory', before: 64 * mebibyte, after: 128 * mebibyte }],
};

test.for(Object.entries(dockerCases))(
  'docker %s: the command and its undo do what Mendgate does',
  async ([, [status, change]]) => {
    const step: DockerStep = {
      type: 'docker.change',
      title: 'Change',
      ref: { kind: 'Container', name: 'web' },
      effect: change.action === 'restart' ? 'restart' : 'reversible',
      source: 'state',
      idempotent: true,
      container: id,
      change,
    };
    const [own, user] = [await startEngine(status), await startEngine(status)];
    const terminal = { bin: ensureClient('docker'), env: { DOCKER_HOST: user.host, NO_PROXY: '*' } };
    async function expectSameResult(direction: 'forward' | 'rollback') {
      const command = renderCommand(step, direction, {});
      expect(await paste(command, 'zsh', terminal)).toMatchObject({ code: 0, stderr: '' });
      expect(user.state).toEqual(own.state);
      expect(await dockerExecutor.observe?.(step, { ...user.context, direction })).toEqual({ is: 'applied' });
    }

    const { output = {} } = await dockerExecutor.execute(step, own.context);
    await expectSameResult('forward');
    expect(await paste(renderCommand(step, 'forward', {}), 'bash', terminal), 'the second time').toMatchObject({
      code: 1,
    });
    if (step.effect === 'restart') return;
    await dockerExecutor.rollBack?.(step, { ...own.context, output });
    await expectSameResult('rollback');
  },
);
