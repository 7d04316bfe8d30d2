import { instances } from '../../src/api/generated/resources.ts';
import { asObject, valueAt } from '../../src/base/json-object.ts';
import type { KubernetesObject } from '../../src/api/meta.ts';
import { schemaOf } from '../api/discovery.ts';
import { withValue, type Path } from '../model/changes.ts';
import { spec, type Layout } from '../model/form-layouts.ts';
import { Loading } from '../widgets/lazy.tsx';
import { buildFormHelp } from './form-help.ts';
import { InstanceForm } from './instance-form.tsx';
import { Sections, type FormProps } from './object-form.tsx';

const templatePath = ['spec', 'template'];

const layout: Layout = {
  'Replicas and rollouts': [
    spec('replicas', 'Replicas', undefined, ''),
    spec(
      'updateStrategy.type',
      'Update strategy',
      'InPlace',
      'Replace erases the root disks. InPlace keeps them.',
    ),
    spec('updateStrategy.maxUnavailable', 'Unavailable at once', 1, 'A number, or a share such as 25%.'),
    spec('updateStrategy.maxSurge', 'Temporary replicas', 0, 'A number, or a share such as 25%.'),
    spec('minReadySeconds', 'Ready for (seconds)', 0, 'Before the next replica is updated.'),
    spec('progressDeadlineSeconds', 'Deadline (seconds)', 600, 'For one replica to become ready.'),
  ],
  'Volumes and survival': [
    spec('volumeClaimTemplates', 'Volumes of each replica'),
    spec(
      'updateStrategy.onFailure',
      'After a failed rollout',
      'Halt',
      'Restore discards what the replicas have written meanwhile.',
    ),
    spec('updateStrategy.withVolumes', 'Roll back volumes', true, 'Restore brings them back too.'),
    spec('mustSurvive', 'Must survive'),
  ],
};

/** The set's own settings, and its template in the form of an instance. */
export function SetForm(form: FormProps) {
  const { edited, help, onEdit } = form;
  const { value: schema } = schemaOf(instances);
  if (schema === undefined) return <Loading />;
  const template = asObject(valueAt(edited, templatePath));
  const { apiVersion, kind } = instances;
  const metadata = {
    ...asObject(template['metadata']),
    name: '',
    namespace: edited.metadata.namespace ?? '',
  };
  const replica = { apiVersion, kind, metadata, spec: template['spec'] ?? {} };
  const within = (path: Path): Path => [...templatePath, ...path];
  const edit = (next: KubernetesObject): void => {
    const withSpec = withValue(edited, within(['spec']), valueAt(next, ['spec']) ?? {});
    onEdit(withValue(withSpec, within(['metadata', 'labels']), next.metadata.labels));
  };
  return (
    <>
      <Sections {...form} layout={layout} openCount={1} />
      <InstanceForm
        isTemplate
        edited={replica}
        schema={schema}
        onEdit={edit}
        help={{
          ...buildFormHelp(replica, [], []),
          errorAt: (path) => help.errorAt(within(path)),
          hasErrorWithin: (path) => path.length > 0 && help.hasErrorWithin(within(path)),
          newsAt: (path) => help.newsAt(within(path)),
        }}
      />
    </>
  );
}
