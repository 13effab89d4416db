import { createStreamHandler } from '../src/runtime/aws/handlers/stream.ts';
import { audit, settings, store } from '../src/runtime/aws/ports/dynamodb.ts';
import { checkJobs } from '../src/runtime/aws/ports/invoke.ts';
import { channelJobs, knowledgeJobs, llmJobs } from '../src/runtime/aws/ports/messaging.ts';
import { email, websockets } from '../src/runtime/aws/ports/notifications.ts';
import { uploads } from '../src/runtime/aws/ports/s3.ts';
import { secrets } from '../src/runtime/aws/ports/secrets.ts';
import { clock, site } from '../src/runtime/aws/ports/system.ts';
import { encryptor, workflows } from '../src/runtime/aws/ports/workflows.ts';
import { withSelfTest } from '../src/runtime/aws/self-test/check.ts';
import { checkEmail } from '../src/runtime/aws/self-test/email.ts';

const handleEvent = createStreamHandler({
  clock,
  store,
  workflows,
  encryptor,
  settings,
  secrets,
  site,
  email,
  channelJobs,
  audit,
  uploads,
  knowledgeJobs,
  llmJobs,
  checkJobs,
  websockets,
});

/** Processes the table's stream: outbox rows, audit log entries and new connections. */
export const handler = withSelfTest(checkEmail, { email, secrets }, handleEvent);
