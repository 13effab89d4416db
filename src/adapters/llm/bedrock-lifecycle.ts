import { BedrockClient, GetFoundationModelCommand } from '@aws-sdk/client-bedrock';
import { getFoundationModel } from '../../shared/llm/bedrock-model.ts';

const timeoutMilliseconds = 5000;

/**
 * Says that a model is Legacy, and when it ends. Returns undefined if it is Active.
 *
 * @see Amazon Bedrock User Guide, "Model lifecycle".
 */
export async function readBedrockRetirement(model: string, region: string | undefined): Promise<string | undefined> {
  const client = new BedrockClient({ ...(region !== undefined && { region }), maxAttempts: 1 });
  const command = new GetFoundationModelCommand({ modelIdentifier: getFoundationModel(model) });
  const { modelDetails } = await client.send(command, { abortSignal: AbortSignal.timeout(timeoutMilliseconds) });
  const { status, endOfLifeTime } = modelDetails?.modelLifecycle ?? {};
  if (status !== 'LEGACY') return undefined;
  const end = endOfLifeTime ? ` It ends on ${endOfLifeTime.toISOString().slice(0, 10)}.` : '';
  return `${model} is Legacy, so Bedrock can withdraw it from an account that has not used it for 15 days.${end}`;
}
