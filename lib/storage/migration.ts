import { CfnResource, CustomResource, Duration, Stack } from 'aws-cdk-lib';
import type { IFunction } from 'aws-cdk-lib/aws-lambda';
import { Construct } from 'constructs';
import { dataFormat } from '../../src/shared/store/data-format.ts';

/**
 * Migrates the table whenever the data format changes. It waits for every other resource of its scope, so that no function
 * of the earlier release starts any more, and so that nothing can fail and roll them back afterwards. Create it last.
 */
export class TableMigration extends Construct {
  constructor(scope: Construct, id: string, { migrator }: { migrator: IFunction }) {
    const stack = Stack.of(scope);
    const others = scope.node.findAll().filter((node) => node instanceof CfnResource && node.stack === stack);
    super(scope, id);
    new CustomResource(this, 'Format', {
      resourceType: 'Custom::DataFormat',
      serviceToken: migrator.functionArn,
      // The most that CloudFormation allows.
      serviceTimeout: Duration.hours(1),
      properties: { Format: dataFormat },
    }).node.addDependency(...others);
  }
}
