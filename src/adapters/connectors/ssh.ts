import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:net';
import type { Readable } from 'node:stream';
import ssh2, { type Client, type ClientChannel, type ServerHostKeyAlgorithm } from 'ssh2';
import type { SpecOf } from '../../contracts/connectors/connection.ts';
import type { ConnectorResult, ShellRequest } from '../../contracts/connectors/request.ts';
import { buildSocketOptions } from '../shared/outbound.ts';
import type { Call } from './call.ts';
import { superviseSocket } from './network.ts';

const toFingerprint = (key: Buffer): string =>
  `SHA256:${createHash('sha256').update(key).digest('base64').replace(/=+$/, '')}`;

/** A server has several keys, so only the algorithms of the pinned one are offered. */
function parseHostKey(hostKey: string): { fingerprint: string; algorithms?: ServerHostKeyAlgorithm[] } {
  const [type, key] = hostKey.split(' ');
  if (key === undefined) return { fingerprint: hostKey };
  return {
    fingerprint: toFingerprint(Buffer.from(key, 'base64')),
    algorithms: type === 'ssh-rsa' ? ['rsa-sha2-512', 'rsa-sha2-256'] : [type as ServerHostKeyAlgorithm],
  };
}

function getAuthentication(call: Call) {
  if (call.secret?.type === 'password') return { password: call.secret.password };
  const { privateKey, passphrase } = call.requireSecret('ssh-key');
  return { privateKey, ...(passphrase !== undefined && { passphrase }) };
}

async function signIn(client: Client, spec: SpecOf<'ssh'>, call: Call): Promise<void> {
  const { fingerprint, algorithms } = parseHostKey(spec.hostKey);
  client.on('error', (error) => call.stop(error)).on('close', () => call.stop(new Error('the connection was closed')));
  client.connect({
    sock: superviseSocket(connect(buildSocketOptions(spec, call.resolve)), call),
    username: spec.username,
    ...getAuthentication(call),
    algorithms: { compress: ['none'], ...(algorithms && { serverHostKey: algorithms }) },
    readyTimeout: 0,
    hostVerifier(key: Buffer) {
      if (toFingerprint(key) === fingerprint) return true;
      const problem = `the host key has changed: expected ${fingerprint}, received ${toFingerprint(key)}`;
      call.stop(new Error(`${problem}. Verify the new key on the host before you update the connection`));
      return false;
    },
  });
  await once(client, 'ready');
}

/** Closing a session does not end its command. Where the host has `timeout`, it does, even if Mendgate has crashed. */
function withTimeout(command: string, seconds: number): string {
  const limit = `$(timeout -k 1 5 true 2>/dev/null && echo timeout -k 2 ${Math.ceil(seconds)})`;
  return `exec ${limit} "$SHELL" -c '${command.replaceAll("'", `'\\''`)}'`;
}

async function readOutput(stream: Readable, call: Call): Promise<string> {
  const live = call.mask.stream((text) => call.options.onOutput?.(text));
  let output = '';
  stream.setEncoding('utf8').on('data', (chunk: string) => {
    if (!call.acceptOutput(Buffer.byteLength(chunk))) return;
    output += chunk;
    live.write(chunk);
  });
  await once(stream, 'end');
  if (!call.signal.aborted) live.end();
  return output;
}

async function readResult(channel: ClientChannel, call: Call): Promise<ConnectorResult> {
  const exited = once(channel, 'exit');
  // A command that prompts for input must fail instead of waiting.
  channel.end();
  const [[exitCode, signal], stdout, stderr] = await Promise.all([
    exited,
    readOutput(channel, call),
    readOutput(channel.stderr, call),
  ]);
  if (typeof exitCode !== 'number') return { is: 'aborted', message: `the command was ended by ${signal}` };
  return { is: 'completed', response: { type: 'shell', exitCode, stdout, stderr } };
}

/** Runs a command in the user's login shell, without a terminal, input or agent forwarding. */
export async function runSsh(spec: SpecOf<'ssh'>, { command }: ShellRequest, call: Call): Promise<ConnectorResult> {
  if (command.includes('\0')) throw new Error('the command contains a NUL character');
  const client = new ssh2.Client();
  call.onStop(() => setImmediate(() => client.end()));
  await signIn(client, spec, call);
  call.markSent();
  return new Promise((resolve, reject) => {
    client.exec(withTimeout(command, call.options.timeoutSeconds), (error, channel) => {
      if (error) reject(error);
      else resolve(readResult(channel, call));
    });
  });
}
