// The profile for LocalStack's open source edition, which has no API Gateway v2, CloudFront, Cognito, SES v2, Lambda
// layers, Bedrock, EKS or OpenSearch Serverless. `npm run emulator` selects it and stands in for those.
// See decision 0066.
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { Aws, CfnRule, FileSystem, Fn, type Stack } from 'aws-cdk-lib';
import { Architecture, Runtime, RuntimeFamily } from 'aws-cdk-lib/aws-lambda';
import { type DeployContext, localStackAccount } from './context.ts';
import type { FunctionsProps } from './lambda/functions.ts';
import { localStackNodeVersion } from './lambda/node-version.ts';
import { assetPaths, defaultConfigMountPath } from './paths.ts';
import { webSocketStageName } from './web/event-stream-api.ts';
import type { Site } from './web/site.ts';

type Profile = NonNullable<DeployContext['localStack']>;

/** Makes CloudFormation reject the template in any real account, even if it is deployed without the CDK. */
export function restrictToLocalStack(stack: Stack): void {
  new CfnRule(stack, 'LocalStackOnly').addAssertion(
    Fn.conditionEquals(Aws.ACCOUNT_ID, localStackAccount),
    'This template is for an emulator. Synthesize it again for your own account.',
  );
}

/** Refers to the site that runs outside LocalStack. */
export const importSite = (stack: Stack, { siteUrl, callbackUrl }: Profile): Site => ({
  webSocketEndpoint: callbackUrl,
  webSocketStageArn: stack.formatArn({ service: 'execute-api', resource: 'local', resourceName: webSocketStageName }),
  connect: () => ({
    outputs: { Url: siteUrl, ApiUrl: siteUrl, WebSocketUrl: `${siteUrl.replace(/^http/, 'ws')}/${webSocketStageName}` },
  }),
});

/**
 * Gives the functions a runtime that LocalStack knows, puts the default configuration in their own package, and directs
 * them to the stand-in services.
 */
export function adaptFunctions(props: FunctionsProps, { callbackUrl, architecture }: Profile): FunctionsProps {
  const folder = FileSystem.mkdtemp('mendgate-functions-');
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  cpSync(props.code.folder, folder, { recursive: true });
  const { DEFAULT_CONFIG } = props.environment;
  const source = DEFAULT_CONFIG === defaultConfigMountPath ? join(assetPaths.layers, 'default-config') : DEFAULT_CONFIG;
  cpSync(source, join(folder, 'default-config'), { recursive: true });
  return {
    ...props,
    code: { ...props.code, folder },
    runtime: new Runtime(`nodejs${localStackNodeVersion}.x`, RuntimeFamily.NODEJS),
    architecture: architecture === 'arm64' ? Architecture.ARM_64 : Architecture.X86_64,
    environment: {
      ...props.environment,
      // Lambda starts a function in the directory of its package.
      DEFAULT_CONFIG: 'default-config',
      AWS_ENDPOINT_URL_SESV2: callbackUrl,
      AWS_ENDPOINT_URL_BEDROCK_RUNTIME: callbackUrl,
      AWS_ENDPOINT_URL_EKS: callbackUrl,
      AWS_ENDPOINT_URL_STS: callbackUrl,
    },
  };
}
