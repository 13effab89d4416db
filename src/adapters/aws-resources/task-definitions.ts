// Reads and deploys task definitions. CloudFormation deregisters the one that it replaces, and ECS then deploys only a copy.

import { isDeepStrictEqual } from 'node:util';
import {
  DescribeTaskDefinitionCommand,
  ECSClient,
  RegisterTaskDefinitionCommand,
  type RegisterTaskDefinitionRequest,
  UpdateServiceCommand,
} from '@aws-sdk/client-ecs';
import type { AwsReference, ReferenceStatus } from '../../contracts/aws/evidence.ts';
import type { RequestOf } from '../../contracts/aws/resource-types/action.ts';
import { copyTag, registrationFields, type serviceActions } from '../../contracts/aws/resource-types/ecs.ts';
import { isRecord } from '../../contracts/common/json.ts';
import { type Session, sortByName } from './session.ts';

/** Reads a task definition with its tags. A family's name gives its latest active revision. */
export async function readDefinition(client: ECSClient, taskDefinition: string | undefined) {
  const response = await client.send(new DescribeTaskDefinitionCommand({ taskDefinition, include: ['TAGS'] }));
  return response.taskDefinition && { ...response.taskDefinition, tags: response.tags ?? [] };
}
type Definition = NonNullable<Awaited<ReturnType<typeof readDefinition>>>;

/** Whether ECS refuses to deploy a task definition. */
export const isDeregistered = ({ status = 'ACTIVE' }: Definition): boolean => status !== 'ACTIVE';

/** ECS has no error of its own for a task definition that does not exist. */
function ignoreMissing(error: unknown): undefined {
  if (!(error instanceof Error && /unable to describe task definition/i.test(error.message))) throw error;
}

/** Returns all that was registered, apart from the tags. Fields that ECS gains later are therefore copied too. */
const toRegistration = ({ tags: _, ...definition }: Definition) =>
  Object.fromEntries(Object.entries(definition).filter(([key]) => !registrationFields.includes(key)));

/** ECS reorders variables, and adds empty lists to newer revisions. */
function normalize(value: unknown, key = ''): unknown {
  if (Array.isArray(value))
    return (key === 'environment' || key === 'secrets' ? sortByName(value) : value).map((item) => normalize(item));
  if (!isRecord(value)) return value;
  const set = Object.entries(value).filter(([, item]) => item !== '' && !isDeepStrictEqual(item, []));
  return Object.fromEntries(set.map(([name, item]) => [name, normalize(item, name)]));
}

const hasSameContent = (a: Definition, b: Definition): boolean =>
  isDeepStrictEqual(normalize(toRegistration(a)), normalize(toRegistration(b)));

/** Returns the name of the task definition that this is a copy of. Pipelines keep the tag when they edit a copy. */
export async function findOriginal(client: ECSClient, definition: Definition): Promise<string | undefined> {
  const name = definition.tags.find(({ key }) => key === copyTag)?.value;
  const original = name && (await readDefinition(client, name).catch(ignoreMissing));
  return original && hasSameContent(original, definition) ? name : undefined;
}

/** Looks up a task definition. */
export async function lookUpDefinition(
  { config }: Session,
  _: unknown,
  { name }: AwsReference,
): Promise<ReferenceStatus> {
  const definition = await readDefinition(new ECSClient(config), name).catch(ignoreMissing);
  if (definition === undefined) return 'absent';
  return isDeregistered(definition) ? 'inactive' : 'active';
}

/** Returns the name of a task definition that can be deployed: this one or, if it is deregistered, a copy. */
async function activate(client: ECSClient, name: string): Promise<string | undefined> {
  const original = await readDefinition(client, name);
  if (original === undefined || !isDeregistered(original)) return name;
  // An earlier attempt may have registered the copy already.
  const latest = await readDefinition(client, original.family).catch(ignoreMissing);
  if (latest && !isDeregistered(latest) && (await findOriginal(client, latest)) === name)
    return latest.taskDefinitionArn;
  // Tasks can inherit these tags. Only AWS may write its own prefix.
  const tags = original.tags.filter(({ key = '' }) => key !== copyTag && !key.startsWith('aws:'));
  const input = { ...toRegistration(original), tags: [...tags, { key: copyTag, value: name }] };
  const { taskDefinition } = await client.send(
    new RegisterTaskDefinitionCommand(input as RegisterTaskDefinitionRequest),
  );
  return taskDefinition?.taskDefinitionArn;
}

/** Sends the request of an action on a service. */
export async function writeService({ config }: Session, { input }: RequestOf<typeof serviceActions>) {
  const client = new ECSClient(config);
  const taskDefinition = 'taskDefinition' in input ? await activate(client, input.taskDefinition) : undefined;
  return client.send(new UpdateServiceCommand({ ...input, taskDefinition }));
}
