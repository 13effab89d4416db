import type { IncomingMessage } from 'node:http';
import { networkInterfaces } from 'node:os';
import { expect, test } from 'vitest';
import { restrictedProber } from '../../../../src/adapters/probes/network.ts';
import type { RequestAddress } from '../../../../src/contracts/probes/own-requests.ts';
import { serve, setEnvironment } from '../../../support/probes.ts';

const send = async (url: string, source: RequestAddress['source'] = 'probe', count = 1) =>
  (await restrictedProber.sendRequests({ url, source }, count)).map(([status]) => status);

test('requests name Mendgate, return no cookie and follow no redirect', async () => {
  const seen: Pick<IncomingMessage, 'method' | 'url' | 'headers'>[] = [];
  const origin = await serve(({ method, url, headers }, response) => {
    seen.push({ method, url, headers });
    response.writeHead(302, { location: '/other', 'set-cookie': 'session=1' }).end('body');
  });
  expect(await send(`${origin}/cart?id=1`, 'probe', 2)).toEqual([302, 302]);
  const headers = { 'user-agent': 'mendgate-probe', accept: '*/*', connection: 'close', host: new URL(origin).host };
  expect(seen).toEqual(Array(2).fill({ method: 'GET', url: '/cart?id=1', headers }));
});

test('a connection that is reset is a failure, and a body that never ends is not', async () => {
  expect(await send(await serve(({ socket }) => socket.destroy()))).toEqual([0]);
  expect(await send(await serve((_request, response) => response.write('data')))).toEqual([200]);
});

test('a request begins only when the body of the one before has ended', async () => {
  let [open, most] = [0, 0];
  const url = await serve((_request, response) => {
    most = Math.max(most, ++open);
    response.write('start', () => {
      open--;
      response.end();
    });
  });
  expect(await send(url, 'probe', 15)).toHaveLength(15);
  expect(most).toBe(1);
});

test('a batch ends after five failures in a row', async () => {
  const url = await serve((_request, response) => response.writeHead(503).end());
  expect(await send(url, 'probe', 15)).toEqual(Array(5).fill(503));
});

test('no request follows one that hangs', { tags: ['slow'] }, async () => {
  let received = 0;
  expect(await send(await serve(() => received++), 'probe', 15)).toEqual([0]);
  expect(received).toBe(1);
});

const ownHosts = Object.values(networkInterfaces())
  .flatMap((items) => items ?? [])
  .flatMap(({ family, address }) => (family === 'IPv4' ? [address, `[::ffff:${address}]`] : []));

test.each([...ownHosts, 'localhost', '0x7f.2', '0.0.0.0', '169.254.169.254', '[fd00:ec2::254]'])(
  'an alert cannot name %s',
  async (host) => {
    setEnvironment({ MENDGATE_ADDRESS_CHECKS: 'on' });
    const { port } = new URL(await serve((_request, response) => response.end()));
    await expect(send(`http://${host}:${port}/`, 'alert')).rejects.toMatchObject({ code: 'Forbidden' });
  },
);

test('an owner cannot name a metadata service', async () => {
  await expect(send('http://169.254.169.254/latest/')).rejects.toMatchObject({ code: 'Forbidden' });
});

test('a name that Mendgate cannot resolve is not a failure of the service', async () => {
  await expect(send(`http://${'a'.repeat(70)}.invalid/`)).rejects.toMatchObject({ code: 'Unavailable' });
});
