import { AutoScaling, type AutoScalingClientConfig } from '@aws-sdk/client-auto-scaling';

/** Creates an Auto Scaling group of one instance, with the launch configuration that AWS requires. */
export async function createAutoScalingGroup(config: AutoScalingClientConfig, name: string): Promise<void> {
  const client = new AutoScaling(config);
  const launch = { LaunchConfigurationName: name };
  await client.createLaunchConfiguration({ ...launch, ImageId: 'ami-12345678', InstanceType: 't3.micro' });
  const AvailabilityZones = [`${await client.config.region()}a`];
  await client.createAutoScalingGroup({
    ...launch,
    AutoScalingGroupName: name,
    AvailabilityZones,
    MinSize: 1,
    MaxSize: 1,
  });
}
