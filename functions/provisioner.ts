import { createProvisionerHandler } from '../src/runtime/aws/handlers/provisioner.ts';
import { credentialValues } from '../src/runtime/aws/ports/connectors.ts';
import { initializingStore, settings } from '../src/runtime/aws/ports/dynamodb.ts';
import { evidenceSetup } from '../src/runtime/aws/ports/evidence-setup.ts';
import { git } from '../src/runtime/aws/ports/git.ts';
import { secretHasher, secretWriter } from '../src/runtime/aws/ports/secrets.ts';
import { clock, ids, inventory, site } from '../src/runtime/aws/ports/system.ts';

/** Applies the stack's configuration document when a deployment changes it. */
export const handler = createProvisionerHandler({
  clock,
  ids,
  store: initializingStore,
  settings,
  site,
  inventory,
  secretWriter,
  secretHasher,
  credentialWriter: credentialValues,
  evidenceSetup,
  git,
});
