// Usage: node worker.ts FD
// Calls a Lambda handler for each line of standard input, and writes one line with the result to the file descriptor.
import { createWriteStream, existsSync } from 'node:fs';
import { flushCompileCache } from 'node:module';
import { createInterface } from 'node:readline';

const { _HANDLER = '', LAMBDA_TASK_ROOT, AWS_LAMBDA_FUNCTION_NAME, AWS_LAMBDA_FUNCTION_TIMEOUT } = process.env;
const [file, name = ''] = _HANDLER.split('.');
const paths = ['js', 'mjs', 'cjs'].map((extension) => `${LAMBDA_TASK_ROOT}/${file}.${extension}`);
const exported = await import(paths.find(existsSync) ?? `${LAMBDA_TASK_ROOT}/${file}`);
// Node.js cannot list every export of a CommonJS module by name.
const handler = exported[name] ?? exported.default?.[name];
const results = createWriteStream('', { fd: Number(process.argv[2]) });

async function invoke(request: Record<string, string>): Promise<{ ok: boolean; body: string }> {
  const deadline = Date.now() + Number(AWS_LAMBDA_FUNCTION_TIMEOUT) * 1000;
  const context = {
    awsRequestId: request['invoke-id'],
    invokedFunctionArn: request['invoked-function-arn'],
    functionName: AWS_LAMBDA_FUNCTION_NAME,
    getRemainingTimeInMillis: () => deadline - Date.now(),
  };
  try {
    return { ok: true, body: JSON.stringify((await handler(JSON.parse(request.payload || '{}'), context)) ?? null) };
  } catch (error) {
    const { name: errorType, message: errorMessage } = error as Error;
    return { ok: false, body: JSON.stringify({ errorType, errorMessage, trace: [] }) };
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  results.write(`${JSON.stringify(await invoke(JSON.parse(line)))}\n`);
  // Workers are killed, so Node.js would never save the cache by itself.
  flushCompileCache();
}
