import { MendgateError } from '../../contracts/common/errors.ts';
import type { Docker } from '../../core/platform/ports/probes.ts';

async function refuse(): Promise<never> {
  throw new MendgateError(
    'Forbidden',
    'this server is not allowed to change containers',
    'Start it on the Docker host with `mendgate start --docker-executor`.',
  );
}

/** The `Docker` port of a deployment that cannot change containers. */
export const disabledDocker: Docker = { isReadOnly: true, inspect: refuse, control: refuse, setMemoryLimit: refuse };
