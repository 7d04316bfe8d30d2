import type { Condition } from '../../../api/meta.ts';
import type { OpenApiSchema } from '../open-api-schema.ts';
import type { PrinterColumn, ScaleSubresource } from '../served-kind.ts';

/** A validated CustomResourceDefinition. */
export interface Definition {
  readonly metadata: { readonly name: string; readonly deletionTimestamp?: string };
  readonly spec: DefinitionSpec;
  readonly status?: {
    readonly conditions?: Condition[];
    readonly storedVersions?: readonly string[];
  };
}

export interface DefinitionSpec {
  readonly group: string;
  readonly scope: string;
  readonly preserveUnknownFields?: boolean;
  readonly names: DefinitionNames;
  readonly versions: readonly DefinitionVersion[];
  readonly conversion?: { readonly strategy?: string };
}

export interface DefinitionNames {
  readonly plural: string;
  readonly kind: string;
  readonly singular?: string;
  readonly listKind?: string;
  readonly shortNames?: readonly string[];
  readonly categories?: readonly string[];
}

export interface DefinitionVersion {
  readonly name: string;
  readonly served: boolean;
  readonly storage: boolean;
  readonly deprecated?: boolean;
  readonly deprecationWarning?: string;
  readonly schema?: { readonly openAPIV3Schema?: OpenApiSchema };
  readonly subresources?: { readonly status?: object; readonly scale?: ScaleSubresource };
  readonly additionalPrinterColumns?: readonly PrinterColumn[];
  readonly selectableFields?: readonly { readonly jsonPath: string }[];
}
