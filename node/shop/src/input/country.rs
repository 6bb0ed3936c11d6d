//! Reads countries: the codes of ISO 3166-1, and other codes that people use for them.

/// The assigned codes, sorted: each with two letters, then with three, then a space.
const ASSIGNED: &str = "ADAND AEARE AFAFG AGATG AIAIA ALALB AMARM AOAGO AQATA ARARG ASASM ATAUT AUAUS AWABW AXALA AZAZE BABIH BBBRB \
BDBGD BEBEL BFBFA BGBGR BHBHR BIBDI BJBEN BLBLM BMBMU BNBRN BOBOL BQBES BRBRA BSBHS BTBTN BVBVT BWBWA BYBLR \
BZBLZ CACAN CCCCK CDCOD CFCAF CGCOG CHCHE CICIV CKCOK CLCHL CMCMR CNCHN COCOL CRCRI CUCUB CVCPV CWCUW CXCXR \
CYCYP CZCZE DEDEU DJDJI DKDNK DMDMA DODOM DZDZA ECECU EEEST EGEGY EHESH ERERI ESESP ETETH FIFIN FJFJI FKFLK \
FMFSM FOFRO FRFRA GAGAB GBGBR GDGRD GEGEO GFGUF GGGGY GHGHA GIGIB GLGRL GMGMB GNGIN GPGLP GQGNQ GRGRC GSSGS \
GTGTM GUGUM GWGNB GYGUY HKHKG HMHMD HNHND HRHRV HTHTI HUHUN IDIDN IEIRL ILISR IMIMN ININD IOIOT IQIRQ IRIRN \
ISISL ITITA JEJEY JMJAM JOJOR JPJPN KEKEN KGKGZ KHKHM KIKIR KMCOM KNKNA KPPRK KRKOR KWKWT KYCYM KZKAZ LALAO \
LBLBN LCLCA LILIE LKLKA LRLBR LSLSO LTLTU LULUX LVLVA LYLBY MAMAR MCMCO MDMDA MEMNE MFMAF MGMDG MHMHL MKMKD \
MLMLI MMMMR MNMNG MOMAC MPMNP MQMTQ MRMRT MSMSR MTMLT MUMUS MVMDV MWMWI MXMEX MYMYS MZMOZ NANAM NCNCL NENER \
NFNFK NGNGA NINIC NLNLD NONOR NPNPL NRNRU NUNIU NZNZL OMOMN PAPAN PEPER PFPYF PGPNG PHPHL PKPAK PLPOL PMSPM \
PNPCN PRPRI PSPSE PTPRT PWPLW PYPRY QAQAT REREU ROROU RSSRB RURUS RWRWA SASAU SBSLB SCSYC SDSDN SESWE SGSGP \
SHSHN SISVN SJSJM SKSVK SLSLE SMSMR SNSEN SOSOM SRSUR SSSSD STSTP SVSLV SXSXM SYSYR SZSWZ TCTCA TDTCD TFATF \
TGTGO THTHA TJTJK TKTKL TLTLS TMTKM TNTUN TOTON TRTUR TTTTO TVTUV TWTWN TZTZA UAUKR UGUGA UMUMI USUSA UYURY \
UZUZB VAVAT VCVCT VEVEN VGVGB VIVIR VNVNM VUVUT WFWLF WSWSM YEYEM YTMYT ZAZAF ZMZMB ZWZWE ";

/// Codes of two letters that are not assigned, but are used for mail and parcels. They are Kosovo, and those
/// that the standard reserves for Ascension, Clipperton, Diego Garcia, Ceuta and Melilla, the Canary Islands,
/// and Tristan da Cunha. Then come Northern Ireland as trade writes it, and the Netherlands Antilles of older
/// address books.
const RESERVED: [&str; 9] = ["XK", "AC", "CP", "DG", "EA", "IC", "TA", "XI", "AN"];

/// Other codes that people write, each with its standard code: the United Kingdom and Greece as the European
/// Union abbreviates them, and older codes of Kosovo and Romania with three letters.
const ALIASES: [(&str, &str); 5] = [("UK", "GB"), ("EL", "GR"), ("XKX", "XK"), ("UNK", "XK"), ("ROM", "RO")];

/// Countries that are one city, so that their addresses name no city: Gibraltar, Hong Kong, Macao, Monaco,
/// Singapore, and the Vatican.
const CITIES: [&str; 6] = ["GI", "HK", "MC", "MO", "SG", "VA"];

/// Returns the code of two capitals for a text like `de`, `DEU` or `UK`.
pub fn country(typed: &str) -> Option<&'static str> {
    let code = super::code(typed).to_ascii_uppercase();
    let alias = ALIASES.iter().find(|(alias, _)| *alias == code).map(|(_, meant)| *meant);
    let reserved = RESERVED.into_iter().find(|reserved| *reserved == code);
    let assigned = || {
        let (entries, _) = ASSIGNED.as_bytes().as_chunks::<6>();
        let at = match code.as_bytes() {
            two @ [_, _] => entries.binary_search_by(|entry| entry[..2].cmp(two)).ok(),
            other => entries.iter().position(|entry| entry[2..5] == *other),
        }?;
        ASSIGNED.get(at * 6..at * 6 + 2)
    };
    alias.or(reserved).or_else(assigned)
}

/// Returns whether a country, by its code of two capitals, is a city.
pub fn is_city(country: &str) -> bool {
    CITIES.contains(&country)
}

#[cfg(test)]
mod tests {
    use super::{ALIASES, ASSIGNED, CITIES, country, is_city};

    #[test]
    fn a_country_is_known_by_either_code_and_by_its_aliases() {
        let check = |typed: &str, expect: Option<&str>| assert_eq!(country(typed), expect, "{typed:?}");
        for (typed, code) in
            [("DE", "DE"), ("de", "DE"), (" DE ", "DE"), ("DEU", "DE"), ("ＤＥ", "DE"), ("xk", "XK")]
        {
            check(typed, Some(code));
        }
        check("UK", Some("GB"));
        check("EL", Some("GR"));
        for typed in ["", "D", "ZZ", "ZZZ", "DEDEU", "Germany", "E D", "\u{fc}"] {
            check(typed, None);
        }
    }

    #[test]
    fn the_list_is_whole_and_no_alias_is_in_it() {
        let codes: Vec<_> = ASSIGNED.split_whitespace().collect();
        assert!(codes.len() == 249 && codes.is_sorted() && codes.iter().all(|code| code.len() == 5));
        for (alias, code) in ALIASES {
            assert!(!codes.iter().any(|pair| [&pair[..2], &pair[2..]].contains(&alias)), "{alias}");
            assert_eq!(country(code), Some(code));
        }
        assert!(CITIES.iter().all(|code| country(code) == Some(code) && is_city(code)) && !is_city("DE"));
    }
}
