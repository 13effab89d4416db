// A client sends its stored token or password to the server that it is pointed at, even for a read.
import type { GuardResult, ProgramRule } from '../../../contracts/config/guard.ts';
import { type Arguments, compileOptionNames, splitWords } from './patterns.ts';
import { allowed, pickStrictest, review } from './results.ts';
import { unknownText } from './words.ts';

/** Clients disagree on how to read other forms. For example, a query or a path with dots can name a second host. */
const url =
  /^(?:https?|tcp|postgres(?:ql)?|rediss?|mongodb|nats):\/\/(?:[\w-]*(?::[\w%-]*)?@)?([\w.-]+|\[::1\])(?::\d+)?(?:\/[\w/-]*)?$/;
const hostAndPort = /^(?:\w[\w-]*@)?(\w[\w.-]*|\[::1\]|::1$)(?::\d+)?$/;
const socket = /^(unix:(\/\/)?)?(\/[\w.-]+)+\.sock$|^((\/var)?\/run\/postgresql|\/tmp)\/?$/;
const loopback = /^(localhost|127(\.\d{1,3}){3}|\[::1\]|::1)$/;
const isDatabaseOption = compileOptionNames(['-d', '--dbname']);

/**
 * Requires review for an address, or a list of them, unless every server is trusted.
 *
 * @param trustedServers - Host names. `*.` at the start stands for any subdomain.
 */
export function checkServerAddress(
  addresses: string,
  trustedServers: readonly string[],
  defaultsToLocal: boolean,
): GuardResult {
  function isTrusted(address: string): boolean {
    const host = (url.exec(address) ?? hostAndPort.exec(address))?.[1]?.toLowerCase() ?? '';
    if (defaultsToLocal && (socket.test(address) || loopback.test(host))) return true;
    return trustedServers
      .map((name) => name.toLowerCase())
      .some((name) => (name.startsWith('*.') ? host.endsWith(name.slice(1)) : host === name));
  }
  // The reason leaves out the address, which may contain a password.
  return addresses.split(',').every(isTrusted)
    ? allowed
    : review(
        'other-server',
        'The client is pointed at another server, and may send its credentials there. If the server is yours, add it to trustedServers in the guard setting.',
      );
}

/** Creates the check of the servers that a program's arguments name. */
export function compileServerCheck({
  server,
}: ProgramRule): (parsed: Arguments, trustedServers: readonly string[]) => GuardResult {
  if (server === undefined) return () => allowed;
  const isServerOption = compileOptionNames(splitWords(server.options));
  const isCredentialOption = compileOptionNames(splitWords(server.credentialOptions));
  return ({ options, operands }, trustedServers) => {
    if (server.credentialOptions !== undefined && !options.some(isCredentialOption)) return allowed;
    const addresses = options.filter(isServerOption).map(({ value }) => value ?? unknownText);
    if (server.connectionStrings) {
      const names = options.filter(isDatabaseOption).map(({ value }) => value ?? '');
      addresses.push(...[...names, ...operands.map(({ text }) => text)].filter((name) => /[:/=.@]/.test(name)));
    }
    return pickStrictest(
      addresses.map((address) => checkServerAddress(address, trustedServers, server.defaultsToLocal ?? false)),
    );
  };
}
