// CDK entry point. `cdk synth` bundles the functions and the console first (see cdk.json).
import { App } from 'aws-cdk-lib';
import { createApp, preventDeployment } from '../lib/app.ts';
import { prepareApp } from '../lib/cli/prepare-app.ts';
import { InvalidContextError } from '../lib/context.ts';

try {
  const config = await prepareApp(new App({ autoSynth: false }).node.getAllContext(), process.env, console.error);
  const { app, stack } = createApp({ autoSynth: false, postCliContext: { 'mendgate:config': config } });
  if (config === undefined) preventDeployment(stack);
  app.synth();
} catch (error) {
  // Print configuration errors without a stack trace.
  if (!(error instanceof InvalidContextError)) throw error;
  console.error(error.message);
  process.exitCode = 1;
}
