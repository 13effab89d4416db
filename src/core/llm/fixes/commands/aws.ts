// The AWS CLI has too many operations to list. So a command is limited to the form in which the CLI only sends one request:
// a known service, an operation with a known verb, and named parameters whose values are given inline.

import { formatWords } from '../../../../views/commands/shell.ts';
import type { ActionRefusal } from '../../../actions/action.ts';
import type { Name } from '../../../actions/safety/effects/names.ts';
import { findAwsView, isKnownOnlyFromLog } from '../../../evidence/aws/view.ts';
import { splitWords } from '../../../policy/command-guard/patterns.ts';
import { formatWord } from './grammar.ts';
import { accessCaution, type CommandContext, harms, type Judgment, removalCaution } from './judgment.ts';
import { checkNames, listEvidentNames, readAlertingNames, toNames, withholdName } from './names.ts';

const services = splitWords(`
  acm apigateway apigatewayv2 application-autoscaling autoscaling cloudformation cloudfront cloudwatch dynamodb ec2 ecr ecs
  efs eks elasticache elb elbv2 events iam kafka kinesis kms lambda logs mq opensearch rds route53 route53resolver s3api
  scheduler secretsmanager service-quotas sns sqs ssm stepfunctions wafv2`);

const readVerbs = splitWords('describe list get head filter simulate');
const writeVerbs = splitWords(`
  add allocate associate attach authorize cancel change continue create decrease delete deregister detach disable
  disassociate enable failover increase modify promote publish purge put reboot redrive register release remove replace request
  reset restore resume revoke rollback rotate set start stop suspend tag terminate untag update`);

/** The operations with these verbs that the CLI implements itself, with local files or programs. */
const localOperations = /^(?:update-kubeconfig|start-(?:session|live-tail)|get-login.*|get-token)$/;
/** The CLI takes content for an S3 object only as a local path. The other operations on an object change its settings. */
const uploads = /^put-object(?!-(?:acl|tagging|legal-hold|retention|lock-configuration)$)/;

/**
 * The global options of the CLI, apart from those that format the output, and the parameters whose value is a local path.
 * The CLI also accepts the beginning of a name.
 */
const reservedOptions = splitWords(`
  endpoint-url region profile ca-bundle no-verify-ssl no-sign-request debug v2-debug version cli-input-json cli-input-yaml
  cli-auto-prompt cli-binary-format generate-cli-skeleton body outfile zip-file priv-launch-key`);

/** Reads that return the variables or the startup script of a workload. Those often have credentials. */
const printsEnvironment =
  /^(?:lambda (?:get-function(?:-configuration)?|list-(?:functions|versions-by-function))|ecs describe-task-definition|\w+ describe-launch-(?:template-versions|configurations))$/;
/** Operations that create a credential, or that run code which the command does not show. */
const createsCredential =
  /^(?:create|update|reset)-(?:access-key|login-profile|key-pair|api-key|service-specific-credential)$/;
const runsCode =
  /^(?:update-function-code|create-function|publish-layer-version|(?:create|update)-(?:stack|stack-set|association)|create-change-set|start-automation-execution)$/;
const wholesale =
  /^(?:delete-(?:db-instance|db-cluster|global-cluster|table|bucket|objects|stack|file-system|cluster|cache-cluster|replication-group|domain|stream|broker|repository|hosted-zone|log-group))$/;

/** The typed actions that make the same change, by service, operation and the parameter that is changed. */
const equivalents: [form: RegExp, action: string][] = [
  [/^ecs update-service cluster desired-count service$/, 'ecs.scale'],
  [/^ecs update-service cluster force-new-deployment service$/, 'ecs.redeploy'],
  [/^autoscaling set-desired-capacity /, 'autoscaling.set-size'],
  [/^eks update-nodegroup-config cluster-name nodegroup-name scaling-config$/, 'eks.set-node-group-size'],
  [/^lambda update-alias function-name function-version name$/, 'lambda.roll-back-alias'],
  [
    /^lambda update-function-configuration (?:ephemeral-storage )?function-name(?: memory-size)?(?: timeout)?$/,
    'aws.set',
  ],
  [/^lambda (?:put|delete)-function-concurrency /, 'aws.set'],
  [/^lambda update-event-source-mapping (?:(?:batch-size|(?:no-)?enabled|scaling-config) )+uuid$/, 'aws.set'],
  [/^dynamodb update-table (?:on-demand|provisioned)-throughput table-name$/, 'aws.set'],
  [/^sqs start-message-move-task (?:max-\S+ )?source-arn$/, 'sqs.redrive'],
  [/^rds modify-db-instance allocated-storage (?:apply-immediately )?db-instance-identifier$/, 'rds.grow-storage'],
];

type Parameter = { name: string; value: string | undefined };

/** Judges the arguments of the AWS CLI. */
export function judgeAws(args: readonly string[], context: CommandContext): Judgment | ActionRefusal {
  const { subject, ref } = context;
  const [service = '', operation = '', ...rest] = args;
  if (!services.includes(service))
    return { refused: `the arguments of aws must start with one of: ${services.join(', ')}` };
  const verb = /^([a-z]+)(?:-[a-z\d]+)+$/.exec(operation)?.[1] ?? '';
  if (![...readVerbs, ...writeVerbs].includes(verb) || localOperations.test(operation) || uploads.test(operation))
    return {
      refused: `${formatWord(operation)} is not an allowed operation of the AWS CLI: use one that only sends a request, such as describe-… or update-…`,
    };
  const parameters = parseParameters(rest, ref.region);
  if ('refused' in parameters) return parameters;
  // Python's argparse takes an unknown option that has a space for an operand. Only `get` operations have an operand, which
  // is the local file that they write.
  if (verb === 'get' && parameters.some(({ value }) => value?.includes(' ')))
    return { refused: 'the values of a get operation cannot have spaces, because aws could take one for a local file' };
  const words = parameters.map(({ name, value }) => (value === undefined ? `--${name}` : `--${name}=${value}`));
  const { guard } = subject.inspector.inspectScript(formatWords('aws', service, operation, ...words));
  const isReadVerb = readVerbs.includes(verb);
  if ((isReadVerb && guard.rule === 'credentials') || createsCredential.test(operation)) return harms.credential;
  if (printsEnvironment.test(`${service} ${operation}`)) return harms.credential;
  if (runsCode.test(operation)) return harms.code;
  if (wholesale.test(operation)) return harms.data;
  const refusal = checkValues(parameters, context);
  if (refusal !== undefined) return refusal;
  const form = [service, operation, ...parameters.map(({ name }) => name).sort()].join(' ');
  const namesRef = parameters.some(({ value }) => value?.includes(ref.name));
  return {
    command: { program: 'aws', args: [service, operation, ...words] },
    isRead: isReadVerb && guard.verdict === 'allow',
    cautions: [
      ...(guard.verdict === 'refuse' ? [removalCaution] : []),
      ...(!isReadVerb && (service === 'iam' || /-(?:policy|permission|ingress)$/.test(operation))
        ? [accessCaution]
        : []),
    ],
    equivalent: namesRef ? equivalents.find(([pattern]) => pattern.test(form))?.[1] : undefined,
    userReason: 'only a user runs a command of the LLM',
  };
}

/** A word that belongs to no parameter would be the path of an output file, so each parameter has at most one value. */
function parseParameters(words: readonly string[], region: string | undefined): Parameter[] | ActionRefusal {
  const parameters: Parameter[] = [];
  const rest = [...words];
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    const [, name, attached] = /^--([a-z][a-z\d-]*)(?:=(.*))?$/s.exec(word) ?? [];
    if (name === undefined)
      return { refused: 'each argument of aws must be --name, followed by at most one value: write a list as JSON' };
    const value = attached ?? (rest[0]?.startsWith('--') ? undefined : rest.shift());
    // Rendering adds the step's own Region.
    if (name === 'region' && value === region) continue;
    if (reservedOptions.some((option) => option.startsWith(name)) || /fileb?:\/\//i.test(value ?? ''))
      return {
        refused: `--${formatWord(name)} is not allowed here: give data inline, and leave the account, Region and endpoint to Mendgate`,
      };
    parameters.push({ name, value });
  }
  return parameters;
}

function checkValues(parameters: readonly Parameter[], { subject, ref }: CommandContext): ActionRefusal | undefined {
  // JSON can spell any character as an escape.
  const values = parameters.map(({ value = '' }) =>
    value
      .replace(/\\u([\da-f]{4})/gi, (_, code: string) => String.fromCharCode(Number.parseInt(code, 16)))
      .replaceAll('\\/', '/'),
  );
  // Version 1 of the CLI replaces a URL with its content, which it fetches from the user's machine.
  const url = parameters.find(({ name, value = '' }) => /^https?:\/\//i.test(value) && name !== 'queue-url');
  if (url !== undefined)
    return {
      refused: `the value of --${formatWord(url.name)} cannot be a URL, which aws could fetch: give the parameter as JSON, or use a typed step`,
    };
  const text = values.join('\n');
  const account = text.match(/(?<![\w-])\d{12}(?![\w-])/g)?.find((id) => id !== ref.account);
  if (account !== undefined) return withholdName(account);
  const isPublic =
    /"(?:Principal|AWS)"\s*:\s*\[?\s*"\*"/.test(text) ||
    parameters.some(({ name, value }) => name === 'principal' && value === '*');
  if (isPublic) return withholdName('*');
  const identities = parameters.flatMap(({ name, value = '' }) =>
    /^(?:(?:role|user)-name|image-id)$/.test(name) ? value : [],
  );
  const images = [...text.matchAll(/\bimage(?:Id|Uri)?(?:"\s*:\s*"|=)([^",}\s]+)/gi)].map(([, image = '']) => image);
  // A resource of the same account belongs to the same owner, but an identity decides what may be done with it.
  const isOwn = ({ text: name }: Name) =>
    /^arn:[\w-]+:(?!iam:)/.test(name) || /^(?:sqs\.[\w-]+|[a-z\d-]+)\.amazonaws\.com$/.test(name);
  const named = listEvidentNames(values).filter((name) => !isOwn(name));
  // The command need not act on the step's target, so a resource that only the model chose makes no name known.
  const view = findAwsView(subject.clusterState, ref);
  const reached = view && !isKnownOnlyFromLog(view.evidence, ref) ? [ref] : [];
  return checkNames([...toNames('global', [...identities, ...images]), ...named], readAlertingNames(subject, reached));
}
