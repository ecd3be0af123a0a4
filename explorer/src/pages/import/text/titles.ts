import type { Messages } from "../../../text";

export const titles = {
  "title.authorizations": ["Import a list", "Importar una lista", "Importar uma lista", "Importer une liste"],
  "title.control-result": ["Import results", "Importar resultados", "Importar resultados", "Importer des résultats"],
  "title.table": ["Publish a version", "Publicar una versión", "Publicar uma versão", "Publier une version"],
} satisfies Messages;
