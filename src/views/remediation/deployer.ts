import type { Deployer } from '../../contracts/remediation/deployer.ts';

/** Names a deployer, as in `Helm release shop`. */
export function nameDeployer(deployer: Deployer): string {
  switch (deployer.tool) {
    case 'helm':
      return deployer.release === undefined ? 'Helm' : `Helm release ${deployer.release}`;
    case 'kubectl':
      return 'kubectl apply';
    case 'cloudformation':
      return `CloudFormation stack ${deployer.stack}`;
    case 'terraform':
      return 'Terraform';
    case 'gitops':
      return deployer.name;
  }
}
