import { MapFieldReader } from '../../documents/fields.ts';
import { parseDocument } from '../../documents/parse-yaml.ts';
import { groupForm } from '../../lxd/forms/cluster-forms.ts';
import { profileForm } from '../../lxd/forms/instance-forms.ts';
import { readBody, type LxdForm } from '../../lxd/forms/lxd-form.ts';
import { networkForm } from '../../lxd/forms/network-forms.ts';
import { projectForm } from '../../lxd/forms/project-form.ts';
import { poolForm, volumeForm } from '../../lxd/forms/storage-forms.ts';
import { parseGitSection } from './git/git-options.ts';
import type { Preseed, PreseedCluster, PreseedNetwork } from './preseed.ts';

/** Reads a preseed as LXD 3 to 6 and Incus print it. Every field is understood, or refused with its line. */
export function parsePreseed(text: string, file = 'preseed'): Preseed {
  const source = parseDocument(text, file);
  const root = new MapFieldReader(source);
  const cluster = root.has('cluster') ? parseCluster(root.map('cluster')) : undefined;
  const preseed = {
    source,
    config: root.textMap('config'),
    networks: root.list('networks').map(parseNetwork),
    storagePools: root
      .list('storage_pools')
      .map((pool) => ({ ...readEntry(pool, poolForm), driver: pool.requireText('driver') })),
    storageVolumes: root
      .list('storage_volumes')
      .map((volume) => ({ ...readEntry(volume, volumeForm), pool: volume.requireText('pool') })),
    profiles: root.list('profiles').map((profile) => ({ devices: {}, ...readEntry(profile, profileForm) })),
    projects: root.list('projects').map((project) => readEntry(project, projectForm)),
    clusterGroups: root.list('cluster_groups').map((group) => readEntry(group, groupForm)),
    ...(cluster === undefined ? {} : { cluster }),
    ...(root.hasKey('git') && { git: parseGitSection(root.map('git')) }),
  };
  root.refuse('certificates', 'is not supported: add logins with "muster auth add" afterwards');
  root.finish();
  return preseed as Preseed; // `readBody` sets no field to undefined
}

function readEntry(fields: MapFieldReader, form: Pick<LxdForm<never>, 'fields' | 'readOnly'>) {
  const body = readBody(fields, form);
  const project = fields.text('project') ?? '';
  return {
    ...body,
    name: fields.requireText('name'),
    config: body.config ?? {},
    ...(project !== '' && { project }),
  };
}

/** In Muster, networks are cluster-scoped. */
function parseNetwork(fields: MapFieldReader): PreseedNetwork {
  const { project = 'default', type = 'bridge', ...network } = readEntry(fields, networkForm);
  if (project !== 'default') throw fields.problem('project', `"${project}" is not supported: use "default"`);
  return { ...network, type };
}

function parseCluster(fields: MapFieldReader): PreseedCluster {
  const optional = {
    serverName: fields.text('server_name'),
    serverAddress: fields.text('server_address'),
    clusterAddress: fields.text('cluster_address'),
    clusterToken: fields.text('cluster_token'),
    clusterPassword: fields.text('cluster_password'),
    // A token contains the fingerprint, so a certificate given with one is ignored.
    clusterCertificate: fields.text('cluster_certificate'),
    clusterCertificatePath: fields.text('cluster_certificate_path'),
  };
  const memberConfig = fields.list('member_config').map((entry) => {
    const parsed = {
      entity: entry.requireText('entity'),
      name: entry.requireText('name'),
      key: entry.requireText('key'),
      value: entry.text('value') ?? '',
    };
    entry.text('description');
    entry.finish();
    return parsed;
  });
  const enabled = fields.flag('enabled') ?? false;
  fields.finish();
  const given = Object.entries(optional).filter(([, value]) => value !== undefined && value !== '');
  // The filter leaves only strings, and the keys are those of the type.
  return {
    enabled,
    memberConfig,
    ...(Object.fromEntries(given) as Partial<Record<keyof typeof optional, string>>),
  };
}
