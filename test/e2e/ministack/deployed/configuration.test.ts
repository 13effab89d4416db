import { expect, inject, onTestFinished, test } from 'vitest';
import { createApiClient } from '../../../../src/cli/client/api-client.ts';
import { type EntryRef, sectionNames } from '../../../../src/contracts/configuration/document.ts';
import {
  applyChanges,
  exportConfiguration,
  openTarget,
  planConfiguration,
} from '../../../../src/runtime/local/configuration.ts';
import { parseConfiguration } from '../../../../src/shared/configuration/parse.ts';
import { buildSample, rotateSecrets } from '../../../support/configuration.ts';
import { startGitHost } from '../../../support/fakes/git-host.ts';
import { createDeploymentClient } from './client.ts';

const deployment = createDeploymentClient(inject('deployed'));

test('an export of every section restores what was deleted, and a second apply changes nothing', async () => {
  const host = await startGitHost('ledger', { 'deploy/app.yaml': '' });
  onTestFinished(host.stop);
  // A retried test needs a new user and new secrets.
  const attempt = Date.now().toString(36);
  let secrets = rotateSecrets(`${attempt}-1`);
  const readSecret = ({ variable }: { variable: string }) => secrets[variable];
  const token = await deployment.createUser(`configuration-${attempt}`, 'owner');
  const target = await openTarget(createApiClient({ data: '', server: deployment.address, token }));
  const sample = buildSample({ cluster: 'prod', gitUrl: host.url, now: Date.now() });
  const { document: own } = parseConfiguration(sample, 'sample');
  // Other tests share the stack, so this one deletes only the entries of the sample, and has to add its user again.
  const isOwn = ({ section, name }: EntryRef) => name in own[section];
  const apply = async (text: string) => {
    const options = { readSecret, shouldPrune: isOwn, mayRestore: isOwn };
    const { changes, problems } = await planConfiguration(target, parseConfiguration(text, 'file').document, options);
    const results = await applyChanges(target, changes, readSecret);
    expect([...problems, ...results.filter(({ error }) => error)]).toEqual([]);
    return changes.length;
  };
  const exportText = async () => JSON.stringify(await exportConfiguration(target));

  const initial = await exportText();
  await apply(sample);
  const exported = await exportText();
  expect(Object.keys(JSON.parse(exported))).toEqual(sectionNames);
  await apply(initial);
  expect(await exportText()).toBe(initial);
  // Deleting an entry has revoked its secret.
  secrets = rotateSecrets(`${attempt}-2`);
  await apply(exported);
  expect(await exportText()).toBe(exported);
  expect(await apply(exported)).toBe(0);
  await apply(initial);
});
