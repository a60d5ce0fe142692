//! A macro that compiles a function for several instruction sets of x86-64: AVX-512, AVX2, and the plain one. The fastest that
//! the processor has is chosen when the function runs. Our JPEG encoder and decoder wrap their inner loops in it; what such a
//! loop calls must be `#[inline(always)]`, so that it is compiled along with it.
//!
//! A build with debug assertions has only the plain function, except that the tests of this crate also get the one for AVX2. The
//! crate `filters` has a like macro, but without `lzcnt` (count leading zeros), which the JPEG encoder uses.

macro_rules! for_several_instruction_sets {
    ($body:item) => {
        #[cfg_attr(
            not(debug_assertions),
            multiversion::multiversion(
                targets(
                    "x86_64+avx512f+avx512bw+avx512cd+avx512dq+avx512vl+avx512vbmi+avx512vbmi2+avx2+bmi1+bmi2+lzcnt+fma",
                    "x86_64+avx2+bmi1+bmi2+lzcnt+fma",
                ),
                dispatcher = "direct"
            )
        )]
        #[cfg_attr(
            all(debug_assertions, test),
            multiversion::multiversion(targets("x86_64+avx2+bmi1+bmi2+lzcnt+fma"), dispatcher = "direct")
        )]
        $body
    };
}
pub(crate) use for_several_instruction_sets;
