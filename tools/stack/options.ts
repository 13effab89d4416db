// Turns a deployment file and the command's options into the CDK context for an emulator.
import { type DeployContext, importConfigFile, localStackAccount, readContext } from '../../lib/context.ts';
import { recordedModel } from '../../src/adapters/demo/model/index.ts';
import { demoFunction, type OutageName } from './outages/outage.ts';
import { region as defaultRegion } from './up.ts';

type Key = keyof DeployContext;

/** These refer to things that exist only in the real account, or for which the command has a stand-in. */
const replacedKeys: readonly Key[] = [
  'vpc',
  'caFile',
  'domain',
  'issuer',
  'audience',
  'tokenOrigin',
  'emailIdentity',
  'openSearch',
  'rendererLayer',
  'webSocketLogs',
  'protect',
  'removal',
  'skipChecks',
];
const llmKeys: readonly Key[] = ['llm', 'llmModel', 'llmCheapModel', 'llmBaseUrl'];

/** The command's options that affect the context. */
export interface ContextOptions {
  /** The path of a deployment file. */
  config?: string;
  kubeconfig?: string;
  localstack?: string;
  models?: string;
  opensearch?: string;
  scenario?: OutageName[];
  /** Overrides everything else. */
  context?: Record<string, string>;
}

/**
 * Returns the context, the file's clusters, which the command connects itself, the outages to start, and notes on what
 * it left out.
 *
 * @throws Error if the file is invalid, or a model is not named.
 */
export function resolveOptions(options: ContextOptions) {
  const { config, kubeconfig, localstack, models, context: overrides } = options;
  const outages: OutageName[] = options.scenario ?? (config || kubeconfig ? [] : ['feed']);
  if (kubeconfig !== undefined && outages.some((name) => name !== 'lambda'))
    throw new Error('Only --scenario lambda works with --kubeconfig. The other outages need the demo cluster.');
  const parsed = readContext({ 'mendgate:config': config, 'mendgate:account': localStackAccount });
  const { account, clusters: _, ...file } = (config ? importConfigFile(config) : {}) as Partial<DeployContext>;
  const omitted: readonly string[] = [
    ...replacedKeys,
    ...(kubeconfig === undefined ? ['defaultCluster'] : []),
    ...(models !== undefined || parsed.llm === 'bedrock' ? llmKeys : []),
  ];
  const context: Record<string, string> = {};
  for (const [key, value] of Object.entries(file)) {
    if (omitted.includes(key) || value === undefined) continue;
    const text = typeof value === 'string' ? value : JSON.stringify(value);
    // The ARNs in `awsActions` and `awsEvidence` then name the resources in the emulator.
    context[key] = text.replaceAll(`:${account}:`, `:${localStackAccount}:`);
  }

  // MiniStack serves Bedrock's API from `models`. LocalStack has no Bedrock.
  if (models !== undefined && localstack !== undefined) {
    if (overrides?.llmModel === undefined) throw new Error('Name the model of --models with -c llmModel=NAME.');
    Object.assign(context, { llm: 'openai', llmBaseUrl: models });
  }
  Object.assign(context, overrides);
  if (models === undefined && isBedrock(context.llm)) context.llmModel ??= recordedModel;
  if (outages.includes('lambda')) Object.assign(context, allowDemoFunction(context));
  // With `-c awsActions={}`, the deployment is read-only, and a user runs the fix.
  if (overrides?.awsActions !== undefined) context.awsActions = overrides.awsActions;

  const ignored = Object.keys(file).filter((key) => omitted.includes(key));
  const notes = ignored.length > 0 ? [`Not used on the emulator: ${ignored.join(', ')}.`] : [];
  if (kubeconfig === undefined && parsed.clusters.length > 0)
    notes.push("The demo cluster replaces the file's clusters. To use your own, add --kubeconfig FILE.");
  return { context, clusters: parsed.clusters, outages, notes };
}

const isBedrock = (provider = 'bedrock'): boolean => provider === 'bedrock';

/** Adds what Mendgate needs to read and restore the demo's function. */
function allowDemoFunction({ region = defaultRegion, awsRegions = '[]', awsActions = '{}' }: Record<string, string>) {
  const action = 'lambda.set-configuration';
  const actions: Record<string, string[]> = JSON.parse(awsActions);
  const arn = `arn:aws:lambda:${region}:${localStackAccount}:function:${demoFunction}`;
  return {
    awsRegions: JSON.stringify([...new Set([...JSON.parse(awsRegions), region])]),
    awsActions: JSON.stringify({ ...actions, [action]: [...(actions[action] ?? []), arn] }),
  };
}

/** Lists what this run does not get from the emulator or from the user, each with what takes its place. */
export function listStandIns(
  { kubeconfig, localstack, models, opensearch }: ContextOptions,
  { llmModel, embeddings, openSearch }: Readonly<Record<string, string>>,
): [service: string, description: string][] {
  const hasTitan = models !== undefined && localstack === undefined;
  const lacking =
    localstack === undefined ? 'CloudFront and Cognito' : 'CloudFront, Cognito, API Gateway and schedules';
  return Object.entries({
    Bedrock:
      llmModel === recordedModel && "A recording of a model's replies, for the default outage only. See --models.",
    OpenSearch: (opensearch ?? openSearch) === undefined && 'A small index in memory. See --opensearch.',
    Embeddings: isBedrock(embeddings) && !hasTitan && 'Hashes of words, which know no synonyms.',
    EKS: kubeconfig === undefined && 'A simulated cluster that accepts only signed EKS tokens. See --kubeconfig.',
    Alarms: "This command sends alarm changes to EventBridge, and sets the simulated cluster's alarm.",
    Email: 'A mailbox on this machine. No email is delivered.',
    Others: `${lacking}. Signing in needs no password.`,
  }).filter((entry): entry is [string, string] => entry[1] !== false);
}
