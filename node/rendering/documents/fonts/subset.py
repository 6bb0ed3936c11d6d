"""Makes this directory's fonts from Inter. README.md of the crate shows how to run it."""

import sys
from pathlib import Path

import uharfbuzz
from fontTools import subset
from fontTools.ttLib import TTFont, newTable
from fontTools.ttLib.tables._k_e_r_n import KernTable_format_0

# Only characters that are visible, and need no shaping.
CHARACTERS = subset.parse_unicodes(
    "20-7E A0-AC AE-17F 18F 192 1A0-1A1 1AF-1B0 1CD-1DC 218-21B 259 2BB-2BC 1E80-1E85 1E9E 1EA0-1EF9"  # Latin
    " 384-3CE 400-45F 490-4FF"  # Greek and Cyrillic
    " 2009 2010-2015 2018-2022 2026 202F 2030 2032-2033 2039-203A 2070 2074-2079 2080-2089 20A0-20BF"  # Punctuation, digits and currencies
    " 2113 2116 2122 2153-215E 2190-2193 2205 2212 2248 2260 2264-2265 2605 2665 2713"  # Signs in product titles
)
# A `kern` table holds at most 10,920 pairs.
KERNED = subset.parse_unicodes("22 27-29 2C-2F 41-5A 61-7A C4 D6 DC DF E4 E9 F6 FC 391-3A9 3AC-3C9 410-44F 2019 201C-201E")
LEAST_KERNING = 0.012


def make(source: Path, target: Path) -> None:
    shaper = uharfbuzz.Font(uharfbuzz.Face(uharfbuzz.Blob.from_file_path(source)))

    def shape(text: str) -> uharfbuzz.Buffer:
        buffer = uharfbuzz.Buffer()
        buffer.add_str(text)
        buffer.guess_segment_properties()
        uharfbuzz.shape(shaper, buffer, {"calt": False, "tnum": text.isdigit()})
        return buffer

    font = TTFont(source, recalcTimestamp=False)
    # Digits of one width line up in columns.
    for table in font["cmap"].tables:
        table.cmap.update({ord(digit): font.getGlyphName(shape(digit).glyph_infos[0].codepoint) for digit in "0123456789"})

    names = font.getBestCmap()
    kerned = [code for code in KERNED if code in names]
    kern = KernTable_format_0()
    kern.coverage, kern.kernTable = 1, {}
    for left in kerned:
        for right in kerned:
            # Letters of two scripts do not meet.
            if chr(left).isalpha() and chr(right).isalpha() and left >> 8 != right >> 8:
                continue
            change = shape(chr(left) + chr(right)).glyph_positions[0].x_advance - font["hmtx"][names[left]][0]
            if abs(change) >= LEAST_KERNING * font["head"].unitsPerEm:
                kern.kernTable[names[left], names[right]] = change

    options = subset.Options(layout_features=[], hinting=False, notdef_outline=True)
    options.drop_tables += ["GDEF", "GPOS", "GSUB"]
    subsetter = subset.Subsetter(options)
    subsetter.populate(unicodes=CHARACTERS)
    subsetter.subset(font)
    font["kern"] = newTable("kern")
    font["kern"].version, font["kern"].kernTables = 0, [kern]
    font.save(target)


for name in ["Inter-Regular.otf", "Inter-SemiBold.otf"]:
    make(Path(sys.argv[1]) / name, Path(__file__).parent / name)
