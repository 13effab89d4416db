import type { Stack } from 'aws-cdk-lib';
import { modelSecretNames } from '../src/adapters/aws/permissions.ts';
import type { Environment } from '../src/contracts/deployment/environment.ts';
import { getFoundationModel, parseInferenceProfile, parseModelList } from '../src/shared/llm/bedrock-model.ts';
import type { DeployContext } from './context.ts';
import { secretArn } from './iam/cluster-access.ts';
import { getModelIds } from './model-ids.ts';

/** Returns the function variables and the resources to grant for the configured LLM and embedding model. */
export function resolveModels(stack: Stack, secretsPrefix: string, context: DeployContext) {
  const { llm, embeddings } = context;
  const { strong, cheap, embedding } = getModelIds(context);
  const getModelArns = (provider: string, ...models: string[]) =>
    provider === 'bedrock' ? [...new Set(models.flatMap((model) => getBedrockArns(stack, model)))] : [];
  const getKeyArns = (provider: string, name: string) =>
    provider === 'bedrock' || provider === 'off' ? [] : [secretArn(stack, `${secretsPrefix}/${name}`)];
  return {
    environment: {
      ...(llm !== 'off' && {
        LLM_PROVIDER: llm,
        LLM_MODEL: strong,
        LLM_CHEAP_MODEL: cheap,
        LLM_BASE_URL: context.llmBaseUrl,
      }),
      ...(embeddings !== 'off' && { EMBEDDING_MODEL: embedding, EMBEDDING_BASE_URL: context.embeddingBaseUrl }),
    } satisfies Partial<Environment>,
    arns: {
      LlmModels: getModelArns(llm, ...[strong, cheap].flatMap(parseModelList)),
      LlmApiKey: getKeyArns(llm, modelSecretNames.llm),
      EmbeddingModel: getModelArns(embeddings, embedding),
      EmbeddingApiKey: getKeyArns(embeddings, modelSecretNames.embedding),
    },
  };
}

/**
 * An inference profile needs access to itself and to its model in every Region that it routes to.
 *
 * @see Amazon Bedrock User Guide, "Prerequisites for inference profiles".
 */
function getBedrockArns(stack: Stack, id: string): string[] {
  const profile = parseInferenceProfile(id);
  if (profile?.model !== undefined) return [profile.arn, ...getBedrockArns(stack, profile.model)];
  const modelArn = (resourceName: string, region: string) =>
    stack.formatArn({ service: 'bedrock', region, account: '', resource: 'foundation-model', resourceName });
  const profileModel = getFoundationModel(id);
  if (profileModel === id) return [modelArn(id, stack.region)];
  return [
    stack.formatArn({ service: 'bedrock', resource: 'inference-profile', resourceName: id }),
    modelArn(profileModel, '*'),
  ];
}
