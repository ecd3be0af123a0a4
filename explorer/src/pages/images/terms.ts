import type { Messages } from "../../text";

/** The code lists of the X-ray library. */
export const terms = {
  "nature.real": ["Real", "Real", "Real", "Réelle"],
  "nature.staged": ["Staged", "Escenificada", "Encenada", "Mise en scène"],
  "nature.synthetic": ["Synthetic", "Sintética", "Sintética", "Synthétique"],
  "review.none": ["Not annotated", "Sin anotar", "Sem anotações", "Non annotée"],
  "review.proposed": ["Awaits review", "Pendiente de revisión", "Aguarda revisão", "À réviser"],
  "review.contested": ["Contested", "En disputa", "Contestada", "Contestée"],
  "review.reviewed": ["Reviewed", "Revisada", "Revisada", "Révisée"],
  "review.adjudicated": ["Adjudicated", "Arbitrada", "Arbitrada", "Arbitrée"],
  "licence.open": ["Any use", "Cualquier uso", "Qualquer uso", "Tout usage"],
  "licence.research": [
    "Research and teaching only",
    "Solo investigación y enseñanza",
    "Somente pesquisa e ensino",
    "Recherche et enseignement uniquement",
  ],
  "licence.customs": [
    "Customs work, including models",
    "Labor aduanera, incluidos los modelos",
    "Trabalho aduaneiro, inclusive modelos",
    "Travail douanier, modèles compris",
  ],
  "licence.agreement": [
    "As agreed with the owner",
    "Según lo acordado con el titular",
    "Conforme acordado com o titular",
    "Selon l’accord avec le propriétaire",
  ],
  "view.side": ["Side", "Lateral", "Lateral", "Latérale"],
  "view.top": ["Top", "Superior", "Superior", "De dessus"],
  "view.oblique": ["Oblique", "Oblicua", "Oblíqua", "Oblique"],
  "view.backscatter": ["Backscatter", "Retrodispersión", "Retroespalhamento", "Rétrodiffusion"],
  "view.tomography": ["Tomography", "Tomografía", "Tomografia", "Tomographie"],
} satisfies Messages;
