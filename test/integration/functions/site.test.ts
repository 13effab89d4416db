import { expect, test } from 'vitest';
import { createEnvironmentReader } from '../../../src/runtime/aws/ports/factory.ts';
import { site } from '../../../src/runtime/aws/ports/system.ts';
import { toRecordingName } from '../../../src/shared/llm/recording.ts';

const signIn = { ISSUER: 'https://issuer.example', CLIENT_ID: 'console' };

test.for<[string, boolean]>([
  ['amazon.nova-pro-v1:0', true],
  [toRecordingName('shop-feed'), false],
])('with the model %s, whether the console offers an LLM is %s', ([model, expected]) => {
  const environment = createEnvironmentReader({ ...signIn, LLM_PROVIDER: 'bedrock', LLM_MODEL: model });
  expect(site(environment).getConfig().llm).toBe(expected);
});
