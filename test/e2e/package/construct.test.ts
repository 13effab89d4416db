// @module-tag smoke
import { once } from 'node:events';
import { globSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { readTemplates } from '../../support/cdk.ts';
import { repoPath } from '../../support/process/run-cli.ts';
import { createApp, run } from './cdk-app.ts';
import { installation } from './installation.ts';

/** They halve the time of a synthesis. */
const v8Options = JSON.parse(readFileSync(repoPath('cdk.json'), 'utf8')).app.match(/--\S+/g);

/** Starts an AWS account that has a stack with this template. Returns the variables that select it. */
async function startAccount(template: string) {
  const server = createServer(async (request, response) => {
    const action = new URLSearchParams(await text(request)).get('Action') ?? '';
    const results: Record<string, string> = {
      GetCallerIdentity: '<Account>111122223333</Account>',
      DescribeStacks: `<Stacks><member><StackStatus>UPDATE_COMPLETE</StackStatus><Description>${JSON.parse(template).Description}</Description></member></Stacks>`,
      GetTemplate: `<TemplateBody>${template.replaceAll('&', '&amp;').replaceAll('<', '&lt;')}</TemplateBody>`,
    };
    response.end(action ? `<R><${action}Result>${results[action] ?? ''}</${action}Result></R>` : '{}');
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const AWS_ENDPOINT_URL = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { AWS_ENDPOINT_URL, AWS_ACCESS_KEY_ID: 'a', AWS_SECRET_ACCESS_KEY: 'b', AWS_CONFIG_FILE: '/dev/null' };
}

test('an app type-checks, passes cdk-nag and cfn-lint, is reproducible, and can be checked in a pipeline', async () => {
  const app = await createApp('cdk-app.ts.txt');
  const node = process.execPath;
  const strict = ['--noEmit', '--strict', '--skipLibCheck', '--module', 'nodenext', '--types', 'node'];
  expect(await run(app, [node, repoPath('node_modules/typescript/bin/tsc'), ...strict, 'app.ts'])).toEqual({
    code: 0,
    output: '',
  });

  // Jest, like Node.js with this flag, cannot require an ES module.
  const load = [node, '--no-experimental-require-module', '--input-type=commonjs', '-e', "require('mendgate/cdk')"];
  expect(await run(app, load)).toEqual({ code: 0, output: '' });

  const synthesize = async (CDK_OUTDIR: string, env: object = {}) => {
    const { code, output } = await run(app, [node, ...v8Options, 'app.ts'], { CDK_OUTDIR, ...env });
    expect(code, output).toBe(0);
    return readTemplates(join(app, CDK_OUTDIR), '**/*').toSorted();
  };
  const templates = await synthesize('cdk.out');
  expect(await synthesize('again', { CDK_VALIDATION: 'false', TZ: 'Asia/Tokyo' })).toEqual(templates);
  // npm leaves out some files by their names.
  const assets = join(app, 'cdk.out');
  expect(globSync('asset.*/node_modules/ssh2/package.json', { cwd: assets })).toHaveLength(1);
  expect(await run(app, [node, repoPath('tools/cfn-lint/main.ts'), assets], process.env)).toMatchObject({ code: 0 });

  // The installation has no CDK, so this also shows that the program does not need one.
  const [deployed = ''] = templates.filter((template) => template.includes('OptionsDigest'));
  const withTenant = deployed.replace('"options": {', '"options": { "tenant": "acme",');
  const account = await startAccount(withTenant.replace('"VECTORSEARCH"', '"SEARCH"'));
  const { bin } = JSON.parse(readFileSync(join(installation, 'package.json'), 'utf8'));
  const check = [node, join(installation, bin['mendgate-aws']), 'check', 'cdk.out', '--skip-checks'];
  // The account has only a stack, and a check that cannot look something up does not pass.
  check.push('data,lambda,opensearch,llm,embeddings,clusters,email');
  const refused = await run(app, check, account);
  expect(refused).toEqual({
    code: 1,
    output: expect.stringMatching(/tenant is no longer set.*The collection \w+ is replaced/s),
  });
  const confirmation = /--confirm-changes \w+/.exec(refused.output)?.[0].split(' ') ?? [];
  expect(await run(app, [...check, ...confirmation], account)).toMatchObject({ code: 0 });
});

test.each(['cdk.cjs', 'aws.js'])('%s names the Node.js version that it needs', async (file) => {
  const oldNode = "data:text/javascript,Object.defineProperty(process.versions,'node',{value:'22.20.0'})";
  expect(await run(installation, [process.execPath, '--import', oldNode, `dist/${file}`])).toEqual({
    code: 3,
    output: expect.stringMatching(/^mendgate: this is Node.js 22.20.0, and Mendgate needs 26 or newer.*\n$/),
  });
});

test('the help of mendgate-aws lists no command that needs a checkout', async () => {
  const { output } = await run(installation, [process.execPath, 'dist/aws.js', '--help']);
  expect(output).toMatch(/^ +check /m);
  expect(output).not.toMatch(/^ +(deploy|destroy) /m);
});
