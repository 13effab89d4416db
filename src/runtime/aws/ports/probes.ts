import { disabledDocker } from '../../../adapters/docker/disabled.ts';
import { restrictedProber } from '../../../adapters/probes/network.ts';
import { createRestrictedRenderer } from '../../../adapters/probes/restricted-browser.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { probeSecretPrefix } from '../../../contracts/probes/schedule.ts';
import type { Prober } from '../../../core/platform/ports/probes.ts';
import { memoizePort } from './factory.ts';
import { secrets } from './secrets.ts';

/** Network probes from the function, and browser probes through a remote DevTools endpoint. */
export const prober = memoizePort((environment): Prober => {
  async function readSecret(name: string, description: string): Promise<string> {
    const [value] = await secrets(environment).read(probeSecretPrefix + name);
    if (value !== undefined) return value;
    const id = `${environment('SECRETS_PREFIX')}/${probeSecretPrefix}${name}`;
    throw new MendgateError('NotFound', `${description} is not set`, `Store it in Secrets Manager as ${id}.`);
  }
  let current: { browser: string; render: Prober['render'] } | undefined;
  return {
    ...restrictedProber,
    readSecret: (name) => readSecret(`secret.${name}`, `the secret ${name}`),
    async render(probe, seconds) {
      // The URL usually contains a token.
      const browser = await readSecret('browser', 'the DevTools URL of a remote browser');
      if (current?.browser !== browser)
        current = { browser, render: createRestrictedRenderer({ browser, sandbox: true }) };
      return current.render(probe, seconds);
    },
  };
});

/** Lambda has no container runtime. */
export const docker = memoizePort(() => disabledDocker);
