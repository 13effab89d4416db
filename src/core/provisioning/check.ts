import type { DefaultConfig, SettingName } from '../../contracts/config/settings.ts';
import {
  type Configuration,
  listEntrySecrets,
  type Problem,
  type SectionName,
  sectionNames,
} from '../../contracts/configuration/document.ts';
import { ownerUserId } from '../../contracts/tenancy/tenant.ts';
import { hasBuiltIns, type Installation, type State } from '../configuration/section.ts';
import { getSection } from '../configuration/sections/registry.ts';

/** What is known of an installation before it is deployed. */
export interface Deployment extends Pick<Installation, 'tenant' | 'now' | 'evidenceSetup'> {
  mode: Installation['site']['mode'];
  defaults: DefaultConfig;
  /** The known secrets, by variable. The values of the others are not checked. */
  secrets: ReadonlyMap<string, string>;
}

/** Whether an entry of these is valid depends on the connected clusters or on the time. */
const dependentSections: readonly SectionName[] = ['projects', 'silences', 'notes'];
const noEntries = Object.fromEntries(sectionNames.map((section) => [section, new Map()])) as unknown as State;

/**
 * Finds the entries that every installation would refuse, such as an invalid runbook, policy or token. It needs no stored
 * data, because it checks each entry as if that were the only one, and were already in force.
 */
export async function checkEntries(document: Configuration, deployment: Deployment): Promise<Problem[]> {
  const { mode, defaults, secrets: values, ...known } = deployment;
  const installation: Installation = { ...known, clusters: [], site: { mode, signIn: { kind: 'link' } } };
  const problems: Problem[] = [];
  for (const section of sectionNames) {
    const { complete, checkDeclared } = getSection(section);
    const check = dependentSections.includes(section) ? undefined : getSection(section).check;
    for (const [name, declared] of Object.entries<object>(document[section])) {
      const isOwner = section === 'users' && name === ownerUserId && hasBuiltIns(installation);
      const initial = section === 'settings' ? defaults[name as SettingName] : isOwner && declared;
      const context = {
        ...installation,
        name,
        mayRestore: false,
        stored: { entry: declared, ...(initial && { initial }) },
      };
      const entry = complete?.(declared, context) ?? declared;
      const references = listEntrySecrets({ section, name }, entry);
      const secrets = Object.fromEntries(references.map(({ key, variable }) => [key, values.get(variable)]));
      const stored = { ...context.stored, entry };
      const found = await Array.fromAsync(check?.(entry, { ...context, stored, secrets, result: noEntries }) ?? []);
      for (const problem of [...(checkDeclared?.(declared, context) ?? []), ...found])
        problems.push({ ...problem, path: [section, name, ...problem.path] });
    }
  }
  return problems;
}
