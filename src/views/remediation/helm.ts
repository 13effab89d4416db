import type { HelmChange, HelmParameter } from '../../contracts/remediation/helm.ts';

/** Formats a parameter as an option of Helm. */
export const formatHelmParameter = ({ name, value, forceString }: HelmParameter): string =>
  `--set${forceString ? '-string' : ''}=${name}=${value}`;

/** Says what a change does, as an instruction. */
export const describeHelmChange = ({ release, upgrade }: HelmChange): string =>
  upgrade
    ? `Upgrade Helm release ${release} with ${upgrade.parameters.map(({ name, value }) => `${name}=${value}`).join(', ')}`
    : `Roll back Helm release ${release}`;
