import { disabledDocker } from '../../../adapters/docker/disabled.ts';
import { createDocker, openContainerReader } from '../../../adapters/docker/docker.ts';
import { createPageRenderer } from '../../../adapters/probes/browser.ts';
import { createListedCommandRunner, runHostCommand } from '../../../adapters/probes/command.ts';
import { networkProber, restrictedProber } from '../../../adapters/probes/network.ts';
import { createRestrictedRenderer } from '../../../adapters/probes/restricted-browser.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import type { Ports } from '../../../core/platform/ports/ports.ts';
import type { Prober } from '../../../core/platform/ports/probes.ts';

/** What probes and fixes may do on this host. Network and browser probes are always allowed. */
export interface HostAccess {
  /** Allows reading containers through `DOCKER_HOST`. */
  docker?: boolean;
  /** Also allows changing containers, optionally through another endpoint. */
  dockerExecutor?: boolean | string;
  /** The commands that probes may run. */
  probeCommand?: readonly string[];
  /**
   * The source of secrets, for probes from the user's own terminal. These can run any read-only command. By default,
   * only `MENDGATE_SECRET_*` variables are read, because API users can define probes.
   */
  variables?: NodeJS.ProcessEnv;
}

/** Creates the ports that probe services and change containers from this host. */
export function createProbePorts(access: HostAccess = {}): Pick<Ports, 'prober' | 'docker'> {
  const { dockerExecutor, docker = Boolean(dockerExecutor), probeCommand = [], variables } = access;
  const { env } = process;
  // Chromium's sandbox does not work for root.
  const sandbox = env.MENDGATE_BROWSER_SANDBOX !== 'off' && process.getuid?.() !== 0;
  // Only a user's own terminal provides variables. Any other probe may have come through the API.
  const [network, createRenderer] = variables
    ? [networkProber, createPageRenderer]
    : [restrictedProber, createRestrictedRenderer];
  const prober: Prober = {
    ...network,
    render: createRenderer({ browser: env.MENDGATE_BROWSER || undefined, sandbox }),
    runCommand: variables ? runHostCommand : createListedCommandRunner(probeCommand),
    ...(docker && { openContainers: openContainerReader }),
    async prepare(types) {
      if (types.has('browser')) await import('playwright-core');
      if (types.has('container') && docker) await import('dockerode');
    },
    async readSecret(name) {
      const value = variables ? variables[name] : env[`MENDGATE_SECRET_${name}`];
      if (typeof value === 'string' && value !== '') return value;
      const hint = variables ? `Export ${name}.` : `Set MENDGATE_SECRET_${name} in the server's environment.`;
      throw new MendgateError('NotFound', `the variable ${name} is not set`, hint);
    },
  };
  if (dockerExecutor) return { prober, docker: createDocker(dockerExecutor === true ? undefined : dockerExecutor) };
  // Reading a container is enough to plan a fix for a user, and to see that the user has run it.
  return { prober, docker: docker ? { ...disabledDocker, inspect: createDocker(undefined).inspect } : disabledDocker };
}
