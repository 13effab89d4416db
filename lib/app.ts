import { App, type AppProps, CfnParameter, Stack, Validations } from 'aws-cdk-lib';
import { AwsSolutionsChecks } from 'cdk-nag';
import { locateDocs } from '../src/runtime/local/docs.ts';
import { readContext, readOptions } from './context.ts';
import type { FunctionCode } from './lambda/functions.ts';
import { Mendgate } from './mendgate.ts';
import { pickSetOptions } from './option-record.ts';
import { portableRoot } from './paths.ts';

/**
 * Creates the stack that the app's context and its configuration file describe.
 *
 * @throws InvalidContextError if the CDK context is invalid.
 */
export function createStack(app: App, code?: FunctionCode): Stack {
  const cdkContext = app.node.getAllContext();
  const context = readContext(cdkContext);
  const stack = new Stack(app, context.stack, {
    env: { ...(context.account && { account: context.account }), ...(context.region && { region: context.region }) },
    terminationProtection: context.protect && context.removal === 'retain',
  });
  // The CDK leaves this ID out of logical IDs. With any other, an upgrade would replace the tables and buckets.
  new Mendgate(stack, 'Default', { ...pickSetOptions(readOptions(cdkContext), context), code });
  return stack;
}

/**
 * Creates the CDK app and its stack, with the cdk-nag AWS Solutions checks enabled.
 *
 * @throws InvalidContextError if the CDK context is invalid.
 */
export function createApp(props: AppProps = {}, code?: FunctionCode): { app: App; stack: Stack } {
  const app = new App(props);
  const stack = createStack(app, code);
  Validations.of(app).addPlugins(new AwsSolutionsChecks(app));
  return { app, stack };
}

/**
 * Adds a parameter without a value, so that neither the CDK nor CloudFormation deploys the template. Deploying a stack
 * that has no configuration file would remove the clusters, email and protection from a configured one of that name.
 */
export function preventDeployment(stack: Stack): void {
  new CfnParameter(stack, 'SynthesizeAgainWithAFileInDeployments', {
    description: `This template is a preview without a configuration. See ${locateDocs('docs/guides/deploy-aws.md', portableRoot)}.`,
    allowedPattern: '(?!)',
  });
  Validations.of(stack).acknowledge({
    id: 'CloudFormation-Validate::W2001',
    reason: 'The parameter only has to exist.',
  });
}
