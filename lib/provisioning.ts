import { CustomResource, Duration, FileSystem } from 'aws-cdk-lib';
import type { IFunction } from 'aws-cdk-lib/aws-lambda';
import { Construct } from 'constructs';

/**
 * Applies the configuration document whenever it changes. The template has only its hash. The document is in a layer of the
 * function, which also reads the secrets that it names.
 */
export class Provisioning extends Construct {
  /** Says whether the document was applied, or which entries were not. */
  readonly result: string;

  constructor(scope: Construct, id: string, { provisioner, file }: { provisioner: IFunction; file: string }) {
    super(scope, id);
    this.result = new CustomResource(this, 'Document', {
      resourceType: 'Custom::Configuration',
      serviceToken: provisioner.functionArn,
      serviceTimeout: Duration.hours(1),
      properties: { Hash: FileSystem.fingerprint(file) },
    }).getAttString('Result');
  }
}
