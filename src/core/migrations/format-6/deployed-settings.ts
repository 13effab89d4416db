import { deploymentUserId } from '../../../contracts/auth/principal.ts';
import { convertBody, type Migration } from '../migration.ts';

interface Setting {
  deployedSha256?: string;
  isDeployed?: true;
  document: { singleApprover?: boolean };
}

/** A server saved a changed default file as a version. Such a version never turned on single-approver mode. */
export const migrateDeployedSettings: Migration = {
  SETTING: convertBody(({ deployedSha256: _hash, isDeployed, ...setting }: Setting) => {
    const { singleApprover: _ignored, ...document } = setting.document;
    return isDeployed ? { ...setting, document, by: deploymentUserId } : setting;
  }),
};
