import * as z from 'zod';
import { type AwsMetric, referencedKinds } from '../../contracts/aws/evidence.ts';
import { httpApi } from '../../contracts/aws/resource-types/api-gateway.ts';
import type { AwsRef } from '../../contracts/aws/resources.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { AwsAccount } from '../../core/platform/ports/aws.ts';
import { getOwnAlarmMarker } from '../../shared/deployment/own-alarms.ts';
import { compileTrustedPattern } from '../../text/text.ts';
import { formatAwsRef } from '../../views/aws/resources.ts';

/** What is not read, whatever the credentials allow. */
export interface ReadLimits {
  /** The name of the stack that Mendgate runs in. It holds the records of every tenant. */
  ownStack?: string | undefined;
  /** The patterns of the log groups that may be searched. Without them, only IAM limits a search. */
  logGroups?: readonly string[] | undefined;
  /** Whether the errors of Step Functions executions may be read. By default, they may. */
  executionErrors?: boolean | undefined;
}

/** The services in which the stack has resources, as CloudFormation types and CloudWatch namespaces spell them. */
const ownServices = /^AWS(::|\/)(Lambda|SQS|SNS|DynamoDB|StepFunctions|States|OpenSearchService|ES|Logs)\b/;
const searchServices = /^AWS(::|\/)(OpenSearchService|ES)\b/;
/** What can precede the stack's name in a log group, an ARN or a namespace. */
const ownPrefixes = /^(\/aws\/(lambda|vendedlogs\/\w+)\/|arn:.*:stateMachine:|Mendgate\/)/;

const AlarmEvent = z.object({ detail: z.object({ configuration: z.object({ description: z.string() }) }) });

/** Returns an account that lists nothing outside the limits, and rejects other reads of it with `Forbidden`. */
export function limitAccount(
  account: AwsAccount,
  { ownStack, logGroups, executionErrors = true }: ReadLimits,
): AwsAccount {
  // Like the reader's IAM policy, this compares the case too. The name of a search domain is always in lowercase.
  const hasOwnName = (name: string, service = '') =>
    ownStack !== undefined &&
    `${name.replace(ownPrefixes, '')}-`.startsWith(
      `${searchServices.test(service) ? ownStack.toLowerCase() : ownStack}-`,
    );
  const isOwn = ({ kind, name }: AwsRef) => ownServices.test(kind) && hasOwnName(name, kind);
  const isOwnMetric = ({ namespace, dimensions }: AwsMetric) =>
    ownServices.test(namespace)
      ? Object.values(dimensions).some((name) => hasOwnName(name, namespace))
      : hasOwnName(namespace);
  const refuse = (subject: string) =>
    new MendgateError('Forbidden', `${subject} is named like Mendgate's own stack`, 'Look at it in the AWS console.');
  const patterns = logGroups?.map((pattern) =>
    compileTrustedPattern(`^${pattern.split('*').map(RegExp.escape).join('.*')}$`),
  );
  return {
    ...account,
    async describe(ref, settingsRead) {
      if (isOwn(ref)) throw refuse(formatAwsRef(ref));
      const description = await account.describe(ref, settingsRead);
      // An HTTP API is known by its ID, so only the functions behind it show whose it is.
      if (ref.kind === httpApi.kind && description?.related.some(isOwn)) throw refuse(formatAwsRef(ref));
      return description && { ...description, related: description.related.filter((other) => !isOwn(other)) };
    },
    async lookUp(ref, reference) {
      if (isOwn({ kind: referencedKinds[reference.type] ?? '', name: reference.name })) throw refuse(reference.name);
      return account.lookUp(ref, reference);
    },
    async list(kind) {
      const { refs, isPartial } = await account.list(kind);
      return { refs: refs.filter((ref) => !isOwn(ref)), isPartial };
    },
    async listWorkloads(kind, near) {
      const { workloads, isPartial } = await account.listWorkloads(kind, near);
      return { workloads: workloads.filter(({ ref }) => !isOwn(ref)), isPartial };
    },
    async sampleAlarms(page) {
      const { payloads, ...rest } = await account.sampleAlarms(page);
      const isOwnAlarm = (event: unknown) =>
        ownStack !== undefined &&
        AlarmEvent.safeParse(event).data?.detail.configuration.description.startsWith(getOwnAlarmMarker(ownStack));
      return { ...rest, payloads: payloads.filter((event) => !isOwnAlarm(event)) };
    },
    listMetrics: async (filter) => (await account.listMetrics(filter)).filter((metric) => !isOwnMetric(metric)),
    async readMetrics(queries, range) {
      if (queries.some(isOwnMetric)) throw refuse('the source of the metric');
      return account.readMetrics(queries, range);
    },
    async searchLogs(source, ...search) {
      if (hasOwnName(source.group)) throw refuse(`${source.type ? 'state machine' : 'log group'} ${source.group}`);
      if (source.type === 'executions') {
        if (executionErrors) return account.searchLogs(source, ...search);
        throw new MendgateError('Forbidden', 'reading executions is turned off', 'Look at them in the AWS console.');
      }
      if (patterns?.some((pattern) => pattern.test(source.group)) ?? true) return account.searchLogs(source, ...search);
      const message = `log group ${source.group} is not among those that may be searched`;
      throw new MendgateError('Forbidden', message, 'Add it with --aws-log-group.');
    },
  };
}
