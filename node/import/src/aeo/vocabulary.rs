//! Words for the status of an authorization, in the languages of the WCO and its larger members.
//!
//! The lists are model-written and cannot be complete. Commas separate their entries, and `*`
//! stands for the rest of a word. Case, accents, digits and punctuation do not count.

use std::{collections::BTreeMap, sync::LazyLock};

use aho_corasick::AhoCorasick;
use precinto_tabular::fold;

use super::StatedStatus;

/// The values of a status column.
const STATUSES: [(StatedStatus, &str); 4] = [
    (
        StatedStatus::Valid,
        "valid,not yet valid,active,in force,certified,authorized,authorised,válido,válida,vigente,activo,activa,\
         habilitado,habilitada,autorizado,autorizada,ativo,ativa,certificado,certificada,valide,actif,en vigueur,\
         ساري,سارية,ساري المفعول,نشط,فعال,действует,действующий,действующее,действительно,активен,активный,чинний,\
         有效,正常,有効,유효,정상,gültig,aktiv,attivo,attiva,geçerli,aktif,geldig,actief,ważne,aktywny,berlaku,còn hiệu lực,सक्रिय,\
         érvényes,platné,valabilă,giltigt,gyldig,voimassa,σε ισχύ,валидно",
    ),
    (
        StatedStatus::Suspended,
        "suspended,suspendido,suspendida,suspenso,suspensa,suspendu,suspendue,معلق,معلقة,موقوف,موقوفة,\
         приостановлен,приостановлено,приостановлена,зупинено,暂停,暫停,中止,停止,一時停止,정지,효력정지,ausgesetzt,suspendiert,\
         sospeso,sospesa,askıda,askıya alındı,geschorst,zawieszone,dibekukan,tạm đình chỉ,निलंबित,ระงับ,\
         felfüggesztve,pozastaveno,pozastavené,suspendat,suspendată,suspenderet,keskeytetty,σε αναστολή,спряно",
    ),
    (
        StatedStatus::Expired,
        "expired,vencido,vencida,caducado,caducada,expirado,expirada,expiré,expirée,منتهي,منتهية,منتهي الصلاحية,истек,\
         истек срок,过期,已过期,期限切れ,만료,abgelaufen,scaduto,scaduta,süresi doldu,verlopen,kedaluwarsa,hết hạn,หมดอายุ",
    ),
    (
        StatedStatus::Ended,
        "revoked,withdrawn,annulled,cancelled,canceled,revocado,revocada,revogado,revogada,retirado,retirada,anulado,\
         anulada,cancelado,cancelada,excluido,excluida,révoqué,révoquée,retiré,retirée,annulé,annulée,ملغى,ملغي,ملغاة,مسحوب,\
         отозвано,аннулировано,исключен,исключено,анульовано,撤销,撤銷,注销,取消,취소,철회,widerrufen,zurückgenommen,revocato,revocata,\
         annullato,annullata,iptal,iptal edildi,ingetrokken,cofnięte,dicabut,thu hồi,रद्द,เพิกถอน",
    ),
];

/// Words that suggest that an authorization is not valid, wherever they occur in a text.
pub(super) static ADVERSE: LazyLock<Phrases> = LazyLock::new(|| {
    Phrases::new(
        "suspended,revoked,annulled,cancelled,canceled,withdrawn,inactive,deactivated,terminated,not valid,not active,\
         no longer valid,on hold,suspendid*,suspende,suspendió,revocad*,anulad*,cancelad*,inactiv*,inhabilitad*,no vigente,\
         dado de baja,dada de baja,suspenso,suspensa,revogad*,inativ*,cassado,cassada,desabilitad*,suspendu*,révoqué*,\
         annulé,annulée,inactif,abrogé*,non valide,معلق,معلقة,موقوف*,ملغى,ملغي,ملغاة,مسحوب*,غير نشط,غير ساري*,تم تعليق,\
         تم إيقاف,تم إلغاء,приостанов*,отозван*,аннулир*,исключен,исключена,исключено,прекращен*,недейств*,не действует,\
         неактив*,зупинен*,призупинен*,анульован*,*暂停*,*暫停*,*中止*,*停止*,*撤销*,*撤銷*,*注销*,*吊销*,*取消*,*取り消*,*失效*,*失効*,\
         *无效*,*無効*,*廃止*,*廢止*,*정지,정지됨,정지되*,정지중,*취소*,*철회*,*무효*,ausgesetzt,suspendiert,widerrufen,entzogen,\
         inaktiv,ungültig,sospeso,sospesa,revocato,revocata,annullat*,inattiv*,askıda,askıya,iptal*,geçersiz,geri alındı,\
         geschorst,ingetrokken,zawieszon*,cofnięt*,dibekukan,dicabut,tidak aktif,tạm đình chỉ,bị đình chỉ,निलंबित,रद्द,\
         *ระงับ*,*เพิกถอน*,*ยกเลิก*,excluído do programa,excluída do programa,excluido del programa,excluida del programa,\
         retirado del programa,retirada del programa,exclu du programme,exclue du programme,retiré du programme,\
         removed from the program*,excluded from the program*,descredenciad*,ausgesetzte*,widerrufene*,sospesi,sospese,revocati,\
         geschorste,opgeschort*,ongeldig,unieważnion*,uchylon*,nieważn*,felfüggesztve,felfüggesztett*,visszavon*,érvénytelen*,\
         törölve,pozastaven*,zrušen*,neplatn*,suspendat*,revocat,anulat,anulată,retrasă,återkalla*,upphäv*,ogiltig*,suspenderad,\
         suspenderet,tilbagekaldt,ugyldig,keskeytetty,peruutettu,kumottu,αναστολή,ανεστάλη,ανακλήθηκε,ανάκληση,ακυρώθηκε,\
         спрян*,отнето,отменен*,анулиран*,suspendiran*,ukinut*,opozvan*",
    )
});

/// Ambiguous status words, which also occur in addresses, names and goods: `Baja California`,
/// `suspension parts`. Such a word counts as a status only if the other words of its clause are in
/// [`FILLERS`].
pub(super) static DOUBTFUL: LazyLock<Phrases> = LazyLock::new(|| {
    Phrases::new(
        "suspension,susp,revocation,cancellation,withdrawal,expired,lapsed,invalid,blocked,disabled,closed,baja,\
         revocación,cancelación,anulación,vencido,vencida,caducado,caducada,expirado,expirada,retirado,retirada,excluido,\
         excluida,bloqueado,bloqueada,suspensão,revogação,cancelamento,baixado,baixada,inapta,retrait,retiré,retirée,radié,\
         radiée,annulation,إيقاف,الإيقاف,إلغاء,الإلغاء,истек,Aussetzung,Widerruf,abgelaufen,gesperrt,erloschen,ruhend,\
         sospensione,revoca,scaduto,scaduta,cessata,pasif,suspensions,suspensiones,suspensos,bajas,vencidos,excluidos,retirés,annulés,\
         exclu,exclue,exclusão,exclusión,suspensas,felfüggesztés,lejárt,zawieszenie,wygasło,schorsing,suspendare,expirat",
    )
});

/// Filler words that may accompany a status word, such as "certificate", "temporarily", "date" or
/// "the".
pub(super) static FILLERS: LazyLock<Phrases> = LazyLock::new(|| {
    Phrases::new(
        "aeo,oea,уэо,certific*,authori*,autori*,licen*,opera*,agrément,current,actual,atual,tempor*,provis*,defin*,\
         volunt*,preventiv*,date,fecha,data,datum,the,of,in,under,is,de,del,do,da,du,di,der,des,dell,en,em,el,la,le,l,d,\
         свидетельства,сертификата,Zertifikat*,Bewilligung*,belge,sertifika,تاريخ,الشهادة,공인,인증,list,lista,liste,\
         listado,empresas,companies,program*,dos,das,a,au,al",
    )
});

/// Words that introduce the date or the reason of a status, such as "since" or "due".
pub(super) static SINCE: LazyLock<Phrases> = LazyLock::new(|| {
    Phrases::new(
        "since,from,until,on,due,pending,desde,hasta,por,según,res,resolución,até,depuis,jusqu,seit,ab,am,bis,dal,\
         pedido,solicitud,demande",
    )
});

/// Headings of status columns. In such a column, any value other than a valid status or "yes" is
/// suspicious.
pub(super) static HEADINGS: LazyLock<Phrases> = LazyLock::new(|| {
    Phrases::new(
        "status,estado,statut,situação,situación,condition,condición,condição,valid,enabled,válido,habilitado,حالة,الحالة,\
         الوضع,статус,состояние,стан,действует,*状态,*狀態,*状態,*状況,ステータス,是否有效,*상태,Zustand,aktiv,gültig,stato,attivo,\
         durum,durumu,aktif,स्थिति,สถานะ,állapot,státusz,stav,κατάσταση",
    )
});

/// Headings of columns in which the Spanish `Baja` means "low" or a place, instead of
/// "deregistered".
pub(super) static LEVELS: LazyLock<Phrases> = LazyLock::new(|| {
    Phrases::new(
        "riesgo,risk,prioridad,nivel,criticidad,frecuencia,planta,piso,city,town,ciudad,localidad,zona",
    )
});

/// Legal forms that end a company's name, such as `Ltd`. For a form of several words, only the last
/// word is listed.
pub(super) static LEGAL_FORMS: LazyLock<Phrases> = LazyLock::new(|| {
    Phrases::new(
        "sa,sas,sarl,srl,sl,spa,sac,cv,ltd,ltda,limited,llc,inc,plc,corp,gmbh,ag,kg,bv,nv,kft,zrt,sro,oo,ab,oy,aş",
    )
});

/// Returns the words of a text in lower case, without accents and Arabic vowel signs.
pub(super) fn words(text: &str) -> impl Iterator<Item = String> {
    let is_letter = |it: char| it.is_alphabetic() || ('\u{300}'..='\u{36f}').contains(&it);
    let normalize_letter = |it: char| match it {
        '\u{640}' | '\u{64b}'..='\u{652}' => None,
        'أ' | 'إ' | 'آ' => Some('ا'),
        'ı' => Some('i'),
        other => Some(other),
    };
    let words = text.split(move |it: char| !is_letter(it)).filter(|it| !it.is_empty()).map(fold);
    words.map(
        move |it| {
            if it.is_ascii() { it } else { it.chars().filter_map(normalize_letter).collect() }
        },
    )
}

/// Parses a status. The entire text must match an entry of `STATUSES`.
pub(super) fn status(text: &str) -> Option<StatedStatus> {
    static BY_WORDS: LazyLock<BTreeMap<Vec<String>, StatedStatus>> = LazyLock::new(|| {
        let entries = |(listed, spellings): (StatedStatus, &'static str)| {
            spellings.split(',').map(move |it| (words(it).collect(), listed))
        };
        STATUSES.into_iter().flat_map(entries).collect()
    });
    BY_WORDS.get(&words(text).collect::<Vec<_>>()).copied()
}

/// A matcher for words and phrases. An entry matches only whole words, except at an end that has a
/// `*`. To enforce this, the patterns and the searched text are padded with spaces.
pub(super) struct Phrases(AhoCorasick);

impl Phrases {
    fn new(list: &str) -> Phrases {
        let boundary = |has_wildcard: bool| if has_wildcard { "" } else { " " };
        let pattern = |it: &str| {
            let phrase = words(it).collect::<Vec<_>>().join(" ");
            [boundary(it.starts_with('*')), &phrase, boundary(it.ends_with('*'))].concat()
        };
        Phrases(
            AhoCorasick::new(list.split(',').map(pattern))
                .expect("the word lists are far below the matcher's size limit"),
        )
    }

    /// Returns the length, in words, of the longest entry that matches at the start of `words`.
    pub(super) fn leading_match_len(&self, words: &[String]) -> Option<usize> {
        let first = words.first()?;
        let text = format!(" {} ", words.join(" "));
        let matches = self.0.find_overlapping_iter(&text).filter(|it| it.start() <= first.len());
        matches.map(|it| text[..it.end()].split_whitespace().count()).max()
    }

    /// Whether the text contains any entry. The text must be the output of [`words`], joined by
    /// spaces.
    pub(super) fn occurs_in(&self, words: &str) -> bool {
        self.0.is_match(&[" ", words, " "].concat())
    }
}
