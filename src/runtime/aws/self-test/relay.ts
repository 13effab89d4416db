// Passes a test alarm along the route of a real one: queue, table, stream, workflows and task token. Nothing here throws,
// because a retried message or stream record would end as a dead letter and notify the operator.
import { MendgateError, toMendgateError } from '../../../contracts/common/errors.ts';
import { type SelfTest, TestAlarm } from '../../../contracts/deployment/self-test.ts';
import type { Ports } from '../../../core/platform/ports/ports.ts';
import type { Store } from '../../../core/platform/ports/storage.ts';
import { keys } from '../../../core/platform/store/keys.ts';
import { createItem, type Stored, schemas, updateItem } from '../../../core/platform/store/schemas.ts';
import { getSelfTestContext } from '../../../core/steps/run-self-test.ts';
import { logError } from '../middleware.ts';

type RelayPorts = Pick<Ports, 'store' | 'workflows' | 'encryptor'>;

/** Stores a message of the alerts queue as a self-test if it has a test source, and returns whether it has. */
export async function receiveTestAlarm(store: Store, message: unknown, getTenant: () => string): Promise<boolean> {
  if (!TestAlarm.pick({ source: true }).safeParse(message).success) return false;
  try {
    const tenant = getTenant();
    const id = TestAlarm.parse(message).detail.selfTest;
    await store.write([createItem(schemas.selfTest, keys.selfTest(tenant, id), { tenant, id })]);
  } catch (error) {
    logError('self-test', error);
  }
  return true;
}

/** Starts both workflows for a new self-test, or returns its task token. A failure is stored for the command to read. */
export async function advanceSelfTest(ports: RelayPorts, stored: Stored<SelfTest>): Promise<void> {
  if (stored.value.failure !== undefined) return;
  try {
    await callWorkflows(ports, stored.value);
  } catch (error) {
    const { message, hint } = toMendgateError(error);
    await ports.store
      .write([updateItem(schemas.selfTest, stored, { ...stored.value, failure: { message, hint } })])
      .catch((cause) => logError('self-test', cause));
  }
}

async function callWorkflows({ workflows, encryptor }: RelayPorts, { tenant, id, encryptedToken }: SelfTest) {
  if (encryptedToken === undefined) {
    const input = { tenant, incident: id, selfTest: true, groupWaitSeconds: 0 };
    await workflows.start('investigation', id, input);
    await workflows.start('remediation', id, input);
    return;
  }
  const token = await encryptor.decrypt(encryptedToken, getSelfTestContext(id));
  if ((await workflows.succeed(token, {})) === 'gone')
    throw new MendgateError('NotFound', 'Step Functions rejected the task token', `Open the execution ${id}.`);
}
